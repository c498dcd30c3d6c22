#include "discovery/traffic/posix_nat.h"

#include <fstream>
#include <utility>

#include <fcntl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include "base/io/posix_file.h"
#include "base/io/posix_netlink.h"
#include "workloads/process/posix_command.h"

namespace muster::discovery {
namespace {

constexpr Duration kNftTimeout = std::chrono::seconds(60);

int ask_nftables(std::uint16_t what, int flags, bool six, const std::string& attributes,
                 const EachMessage& each) {
  const nfgenmsg head{static_cast<std::uint8_t>(six ? NFPROTO_IPV6 : NFPROTO_IPV4), NFNETLINK_V0,
                      0};
  return ask_netlink(NETLINK_NETFILTER,
                     static_cast<std::uint16_t>(NFNL_SUBSYS_NFTABLES << 8 | what), flags,
                     std::string(netlink_bytes(head)) + attributes, each);
}

// The handle changes whenever the table is created again. 0 if there is no table.
std::uint64_t table_handle(bool six) {
  std::uint64_t handle = 0;
  ask_nftables(
      NFT_MSG_GETTABLE, 0, six, netlink_attribute(NFTA_TABLE_NAME, std::string(kNatTable) + '\0'),
      [&](std::string_view message) {
        handle = netlink_value<std::uint64_t>(attribute_in<nfgenmsg>(message, NFTA_TABLE_HANDLE));
      });
  return handle;
}

// Detects `nft flush table`, which removes the rules but leaves the table and its chains.
bool has_rules(bool six) {
  bool any = false;
  ask_nftables(NFT_MSG_GETRULE, NLM_F_DUMP, six,
               netlink_attribute(NFTA_RULE_TABLE, std::string(kNatTable) + '\0') +
                   netlink_attribute(NFTA_RULE_CHAIN, std::string("nat_output") + '\0'),
               [&](std::string_view /*rule*/) { any = true; });
  return any;
}

Status run_nft(const std::string& directory, const std::string& script) {
  const std::string path = directory + "/change.nft";
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!file.good() || !write_all(file.get(), script))
    return fail(Code::Internal, "cannot write " + path);
  workloads::ProcessStart start;
  start.command = {"nft", "-f", path};
  const auto end = workloads::run_command(std::move(start), kNftTimeout);
  if (!end && end.error().code == Code::NotFound) {
    return fail(Code::NotFound, "nft is not there: install nftables");
  }
  if (!end) return tl::unexpected(end.error());
  if (end->in_time && end->exit == workloads::Exit{}) return {};
  return fail(Code::Internal, "`nft -f " + path + "` fails: " + end->last_line);
}

}  // namespace

PosixNat::PosixNat(const Naming& naming, std::string directory)
    : six_(naming.range->ip.six), directory_(std::move(directory)), rules_(naming) {}

Result<bool> PosixNat::follow(const ServiceList& list, const Containers& containers) {
  if (table_ != 0 && table_ == table_handle(six_) && has_rules(six_)) {
    const std::string script = rules_.changes(list, containers);
    // If the script fails, the whole table is written below, which reports any error.
    if (script.empty() || run_nft(directory_, script)) return false;
  }
  const Status done = run_nft(directory_, rules_.whole(list, containers));
  table_ = done ? table_handle(six_) : 0;
  return done.map([] { return true; });
}

// See proc(5). fib_trie has lines such as "|-- 10.88.0.5" and "/32 host LOCAL". if_inet6 has 32 hex
// digits, the index, the prefix length and the scope.
std::optional<IpAddress> address_of_container(std::int64_t pid, bool six) {
  std::ifstream words("/proc/" + std::to_string(pid) + (six ? "/net/if_inet6" : "/net/fib_trie"));
  std::optional<IpAddress> last;
  for (std::string word; words >> word;) {
    if (six && word.size() == 32) {
      for (std::size_t at = 28; at > 0; at -= 4) word.insert(at, ":");
      last = parse_ip(word);
      if (words >> word >> word >> word && word == "00") return last;
    }
    if (!six && word == "|--" && words >> word) last = parse_ip(word);
    if (!six && word == "LOCAL" && last && last->bytes[0] != 127) return last;
  }
  return std::nullopt;
}

Status remove_nat(const std::string& directory) {
  for (const bool six : {false, true}) {
    if (table_handle(six) == 0) continue;
    if (Status done = run_nft(directory, NatRules::removal(six)); !done) return done;
  }
  return {};
}

}  // namespace muster::discovery
