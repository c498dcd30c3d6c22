#include "alerting/payload.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

namespace muster::alerting {
namespace {

using nlohmann::json;

constexpr WallTime kStart{
    std::chrono::milliseconds(1'700'000'000'123)};  // 2023-11-14T22:13:20.123Z

NotifiedAlert alert(const std::string& node, bool firing) {
  NotifiedAlert notified;
  notified.alert.labels = {{"alertname", "NodeFailed"}, {"node", node}};
  notified.alert.annotations = {{"summary", "node " + node + " failed"}, {"runbook", "same"}};
  notified.alert.starts_at = kStart;
  notified.fingerprint = fingerprint(notified.alert.labels);
  notified.firing = firing;
  notified.ends_at = firing ? WallTime{} : kStart + std::chrono::minutes(1);
  return notified;
}

Notification notification(std::vector<NotifiedAlert> alerts) {
  Notification out;
  out.receiver = "ops";
  out.group_labels = {{"alertname", "NodeFailed"}};
  out.group_key = group_key(out.group_labels);
  out.alerts = std::move(alerts);
  out.external_url = "http://127.0.0.1:7948";
  return out;
}

TEST(PayloadTest, HasExactlyTheShapeOfVersion4) {
  const json body = json::parse(to_json(notification({alert("n1", true), alert("n2", false)})));
  EXPECT_EQ(body, json::parse(R"({
    "version": "4", "receiver": "ops", "status": "firing",
    "notification_reason": "first notification",
    "groupKey": "{}:{alertname=\"NodeFailed\"}", "truncatedAlerts": 0,
    "externalURL": "http://127.0.0.1:7948",
    "groupLabels": {"alertname": "NodeFailed"},
    "commonLabels": {"alertname": "NodeFailed"},
    "commonAnnotations": {"runbook": "same"},
    "alerts": [
      {"status": "firing", "labels": {"alertname": "NodeFailed", "node": "n1"},
       "annotations": {"summary": "node n1 failed", "runbook": "same"},
       "startsAt": "2023-11-14T22:13:20.123Z", "endsAt": "0001-01-01T00:00:00Z",
       "generatorURL": "http://127.0.0.1:7948", "fingerprint": ")" +
                              alert("n1", true).fingerprint + R"("},
      {"status": "resolved", "labels": {"alertname": "NodeFailed", "node": "n2"},
       "annotations": {"summary": "node n2 failed", "runbook": "same"},
       "startsAt": "2023-11-14T22:13:20.123Z", "endsAt": "2023-11-14T22:14:20.123Z",
       "generatorURL": "http://127.0.0.1:7948", "fingerprint": ")" +
                              alert("n2", true).fingerprint + R"("}]})"));
}

TEST(PayloadTest, IsResolvedOnlyWhenNothingFires) {
  const json body = json::parse(to_json(notification({alert("n1", false), alert("n2", false)})));
  EXPECT_EQ(body["status"], "resolved");
}

TEST(PayloadTest, ObjectsAreEmptyAndNeverNull) {
  NotifiedAlert bare;
  Notification none = notification({bare});
  none.group_labels.clear();
  const json body = json::parse(to_json(none));
  for (const char* key : {"groupLabels", "commonLabels", "commonAnnotations"}) {
    EXPECT_EQ(body[key], json::object()) << key;
  }
  EXPECT_EQ(body["alerts"][0]["labels"], json::object());
  EXPECT_EQ(body["alerts"][0]["annotations"], json::object());
}

TEST(PayloadTest, BytesThatAreNotUtf8DoNotSpoilIt) {
  NotifiedAlert broken = alert("n1", true);
  broken.alert.labels.set("zone", "a\xff\"b\n");
  EXPECT_TRUE(json::accept(to_json(notification({broken}))));
}

TEST(PayloadTest, TimesBeforeTheEpochAndLeapDaysAreWrittenRight) {
  EXPECT_EQ(rfc3339(WallTime{}), "1970-01-01T00:00:00.000Z");
  EXPECT_EQ(rfc3339(WallTime{std::chrono::milliseconds(-1)}), "1969-12-31T23:59:59.999Z");
  EXPECT_EQ(rfc3339(WallTime{std::chrono::seconds(951'782'400)}), "2000-02-29T00:00:00.000Z");
}

TEST(PayloadTest, TimesAreReadInEachOfAlertmanagersForms) {
  const auto read = [](const char* text) {
    const auto at = from_iso8601(text);
    return at ? rfc3339(*at) : "none";
  };
  for (const char* text : {"2020-11-11T17:25:00Z", "2020-11-11t17:25:00z", "2020-11-11T17:25:00",
                           "2020-11-11 17:25:00", "2020-11-11T17:25Z", "2020-11-11T17:25",
                           "2020-11-12T01:25:00+0800", "2020-11-11T13:55:00.0009-03:30"}) {
    EXPECT_EQ(read(text), "2020-11-11T17:25:00.000Z") << text;
  }
  EXPECT_EQ(read("2020-11-11"), "2020-11-11T00:00:00.000Z");
  EXPECT_EQ(read("2020-11-11T17:25:01.172781901Z"), "2020-11-11T17:25:01.172Z");
  for (const char* text :
       {"", "2020-11", "2020-02-30", "2020-00-01", "2020-11-11T", "2020-11-11T17",
        "2020-11-11T24:00:00Z", "2020-11-11T17:25:", "2020-11-11T17:25:00+08",
        "2020-11-11T17:25:00+08:00x", "2020-11-11T17:25:00 UTC", "1605115500"}) {
    EXPECT_EQ(read(text), "none") << text;
  }
}

TEST(PayloadTest, AlertsAreReadByJobThenInstanceThenTheirOtherLabels) {
  const std::vector<Labels> order{{{"job", "a"}, {"instance", "h1"}, {"z", "1"}},
                                  {{"job", "a"}, {"instance", "h2"}},
                                  {{"job", "a"}},
                                  {{"job", "b"}, {"instance", "h1"}},
                                  {{"instance", "h0"}},
                                  {{"node", "n1"}},
                                  {{"node", "n2"}},
                                  {{"device", "sda"}},
                                  {{"device", "sda"}, {"node", "n1"}}};
  std::vector<NotifiedAlert> alerts;
  for (auto labels = order.rbegin(); labels != order.rend(); ++labels) {
    for (const bool firing : {false, true}) alerts.push_back({{*labels, {}}, "", firing});
  }
  sort_for_reading(alerts);
  ASSERT_EQ(alerts.size(), 2 * order.size());
  for (std::size_t i = 0; i < alerts.size(); ++i) {
    EXPECT_EQ(alerts[i].alert.labels, order[i % order.size()]) << i;
    EXPECT_EQ(alerts[i].firing, i < order.size()) << i;
  }
}

TEST(PayloadTest, TheIdempotencyKeyIsOfWhatIsToldAndNotOfHow) {
  const Notification one = notification({alert("n1", true)});
  const std::string key = idempotency_key(one, {});
  EXPECT_EQ(key.size(), 16U);

  Notification same = one;
  same.alerts[0].alert.annotations.set("summary", "other words");
  EXPECT_EQ(idempotency_key(same, {}), key);

  EXPECT_NE(idempotency_key(one, kStart), key);  // a reminder
  EXPECT_NE(idempotency_key(notification({alert("n2", true)}), {}), key);
  EXPECT_NE(idempotency_key(notification({alert("n1", false)}), {}), key);
  Notification later = one;
  later.alerts[0].alert.starts_at += std::chrono::seconds(1);
  EXPECT_NE(idempotency_key(later, {}), key);
  Notification other = one;
  other.receiver = "dev";
  EXPECT_NE(idempotency_key(other, {}), key);
}

}  // namespace
}  // namespace muster::alerting
