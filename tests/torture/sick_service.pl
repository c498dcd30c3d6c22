#!/usr/bin/perl
# The program of `./run torture --only sick`: sick_service.pl serve|promote|demote DIRECTORY WORKLOAD PORT
#
# It needs 1 s to listen, and exits on any error. An answer is "NODE START ROLE".
# It is written in Perl because the systemd nodes have no Python. These files change what it does:
#   DIRECTORY/resolves       each request resolves the host name in this file
#   DIRECTORY/forks          each request gets its own process
#   DIRECTORY/waits          a failed fork is retried instead of ending the program
#   DIRECTORY/NODE/volume/   each request writes and syncs a file there
#   DIRECTORY/NODE/fails, hangs, slow   the program has that fault on this node
#   DIRECTORY/NODE/memory    the cgroup.procs of a control group that the program joins
use strict;
use warnings;
use IO::Handle;
use Socket qw(:DEFAULT getaddrinfo);

my ($action, $directory, $workload, $port) = @ARGV;
my $node = $ENV{MUSTER_NODE};
my $home = "$directory/$node";
my $role = "$home/$workload.active";

sub read_file {
  open(my $file, '<', $_[0]) or return;
  return scalar <$file>;
}

sub write_file {
  my ($path, $text, $sync) = @_;
  open(my $file, '>', $path) or die "$path: $!\n";
  syswrite($file, $text) and (!$sync or $file->sync) and close($file) or die "$path: $!\n";
}

sub pause { select(undef, undef, undef, $_[0]) }

sub work {
  die "a shared library is missing\n" if -e "$home/fails";
  pause(0.5) while -e "$home/hangs";
  pause(2) if -e "$home/slow";
  write_file("$home/volume/$workload", "row\n", 'sync') if -d "$home/volume";
  my $name = read_file("$directory/resolves") or return;
  my ($error) = getaddrinfo($name, '', {family => AF_INET});
  die "$name: $error\n" if $error;
}

sub answer {
  my ($client, $start) = @_;
  while (<$client>) { last if /^\r?$/ }
  work();
  my $body = "$node $start " . (read_file($role) // 'standby');
  syswrite($client, "HTTP/1.0 200 OK\r\nContent-Length: " . length($body) . "\r\n\r\n$body");
}

sub fork_or_die {
  while (1) {
    my $child = fork;
    return $child if defined $child;
    die "fork: $!\n" unless -e "$directory/waits";
    pause(0.1);
  }
}

sub demote { !-e $role or unlink($role) or $!{ENOENT} or die "$role: $!\n" }

sub serve {
  my ($start, $parent) = (time . ".$$", $$);
  @SIG{qw(PIPE CHLD TERM USR1)} = ('IGNORE', 'IGNORE', sub { exit 0 }, sub { exit 1 });
  demote();
  write_file("$home/memory", $$) if -e "$home/memory";
  pause(1);
  work();
  socket(my $listener, AF_INET, SOCK_STREAM, 0) or die "socket: $!\n";
  setsockopt($listener, SOL_SOCKET, SO_REUSEADDR, 1) or die "setsockopt: $!\n";
  bind($listener, pack_sockaddr_in($port, INADDR_ANY)) and listen($listener, 64) or die "port $port: $!\n";
  while (1) {
    my $client;
    if (!accept($client, $listener)) {
      die "accept: $!\n" unless $!{EINTR} or -e "$directory/waits";
      pause(0.1);
    } elsif (!-e "$directory/forks") {
      answer($client, $start);
    } elsif (fork_or_die() == 0) {
      close($listener);
      exit 0 if eval { answer($client, $start); 1 };
      print STDERR $@;
      kill('USR1', $parent);
      exit 1;
    }
  }
}

sub promote { write_file($role, 'active.' . time . ".$$") }

my %actions = (serve => \&serve, promote => \&promote, demote => \&demote);
$actions{$action}->();
