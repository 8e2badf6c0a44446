# The programs of the neighbor rows. Each is bounded in time and in processes.
#
#   work       does a fixed amount of computation, and prints how many nanoseconds that took
#   spin DIR   runs 16 busy loops, each in a session of its own
#   fork DIR   forks until that fails, and exits with 1 if it did
#
# The last two create DIR/ready, and keep their children until DIR/stop exists.
use strict;
use POSIX qw(setsid);

my ($mode, $dir) = @ARGV;
my $seconds = 100;
alarm $seconds;
if ($mode eq "work") {
    my $begin = `date +%s%N`;
    my $sum = 0;
    $sum += $_ % 7 for 1 .. 40_000_000;
    print `date +%s%N` - $begin, "\n";
    exit;
}
my $wanted = $mode eq "spin" ? 16 : 5000;
my @children;
while (@children < $wanted) {
    my $pid = fork // last;
    if (!$pid) {
        alarm $seconds;
        setsid;
        1 while $mode eq "spin";
        sleep;
    }
    push @children, $pid;
}
open my $ready, ">", "$dir/ready" or die "$dir/ready: $!";
select undef, undef, undef, 0.05 until -e "$dir/stop";
kill "KILL", @children;
1 while wait > 0;
print scalar @children, "\n";
exit(@children < $wanted);
