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

TEST(EscapingWork, TextIsNoCommand) {
  for (const char* lines :
       {"docker inspect db # wait for it to start", ": # old way; docker run x",
        "echo \"Database is down; docker start db and try again\"", "docker logs run",
        "echo 'one\ndocker run x'", "cat <<-'END' >&2\ndocker run x\n\tEND", "exec ssh -NT host"})
    EXPECT_EQ(in_script(lines), "") << lines;
}

TEST(EscapingWork, ACommandBesideTextIsFound) {
  for (const char* lines :
       {"cat <<END\nit's text\nEND\npodman run x", "# it's a comment\npodman run x",
        "id=\"$(podman run -d x)\"", "sh -c 'cd /srv; podman run x'", "echo $# \\\"; podman run x",
        "n=$((1 << 4))\npodman run x", "cat <<<text\n\"/usr/bin/podman\" run x"})
    EXPECT_EQ(in_script(lines), "podman run") << lines;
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
