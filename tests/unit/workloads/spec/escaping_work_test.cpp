#include "workloads/spec/escaping_work.h"

#include <gtest/gtest.h>

namespace muster::workloads {
namespace {

std::string in_script(const std::string& lines) {
  return escaping_start_in_script("#!/usr/bin/env bash\nset -e\n" + lines + "\n");
}

TEST(EscapingWork, TheStartOfAContainerOrAUnitIsFoundInAScript) {
  EXPECT_EQ(in_script("exec podman run --rm shop"), "podman run");
  EXPECT_EQ(in_script("  /usr/bin/docker --context local \\\n\tstart -a shop"), "docker start");
  EXPECT_EQ(in_script("cd /srv && docker compose up"), "docker up");
  EXPECT_EQ(in_script("podman rm -f shop; podman run shop"), "podman run");
  EXPECT_EQ(in_script("systemd-run --wait /srv/shop"), "systemd-run");
}

TEST(EscapingWork, ACommandIsJudgedLikeAScript) {
  EXPECT_EQ(escape_in_command({"/usr/bin/podman", "exec", "db", "job"}), "podman");
  EXPECT_EQ(escape_in_command({"sh", "-c", "cd /srv; exec podman run shop"}), "podman run");
  EXPECT_EQ(escape_in_command({"sh", "-c", "podman ps && exec ./shop"}), "");
  EXPECT_EQ(escape_in_command({"ssh", "host", "job"}), "ssh");
  EXPECT_EQ(escape_in_command({"ssh", "-N", "-L", "80:db:80", "host"}), "");
}

TEST(EscapingWork, AShellOrAnotherUserHidesNothing) {
  EXPECT_EQ(escape_in_command({"sh", "-c", "ssh host job"}), "ssh");
  EXPECT_EQ(escape_in_command({"sh", "-c", "cd /srv; exec podman exec db job"}), "podman");
  EXPECT_EQ(escape_in_command({"runuser", "-u", "app", "--", "podman", "run", "shop"}), "podman");
  EXPECT_EQ(escape_in_command({"sudo", "-u", "app", "podman", "run", "shop"}), "podman");
  EXPECT_EQ(escape_in_command({"su", "app", "-c", "podman run shop"}), "podman run");
  EXPECT_EQ(in_script("exec ssh host job"), "ssh");
  EXPECT_EQ(in_script("su - app -c 'podman run -d shop'"), "podman run");
}

TEST(EscapingWork, AToolThatTheWorkCallsIsLeftAlone) {
  EXPECT_EQ(escape_in_command({"sh", "-c", "ssh -N -L 80:db:80 host"}), "");
  EXPECT_EQ(escape_in_command({"sh", "-c", "./shop $(podman ps -q)"}), "");
  EXPECT_EQ(escape_in_command({"su", "app", "-c", "podman ps && ./shop"}), "");
  EXPECT_EQ(escape_in_command({"runuser", "-u", "app", "--", "./shop", "podman"}), "");
}

TEST(EscapingWork, OtherUsesAreLeftAlone) {
  for (const char* line : {"podman ps", "# podman run shop", "podman exec db pg_ctl start",
                           "podman run --cgroups=split shop", "echo podman run", "ssh backup run",
                           "podman ps; ./shop run"})
    EXPECT_EQ(in_script(line), "") << line;
  EXPECT_EQ(escaping_start_in_script("#!/usr/bin/python3\npodman run\n"), "");
}

}  // namespace
}  // namespace muster::workloads
