using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Presets;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Spelling.CommandSpellingTests;

namespace Cavra.Actors.Spelling;

/// <summary>A wrapper, another spelling of a path or an equivalent option never weakens a decision. No command runs.</summary>
public sealed class SpellingPropertyTests
{
    private const int Count = 1000;

    // Each group in angle brackets lists equivalent spellings, starting with the one that the rules name.
    private static readonly string[] Commands =
    [
        "<rm|/bin/rm> <-r|-R|-fr|-f -r|--recursive|--rec|-r --> DIR",
        "<chown|chgrp> <-R|-hR|--recursive> app DIR",
        "chmod <-R 777|777 -R|--recursive a+rwx> DIR",
        "find DIR <-delete|-depth -delete>",
        "<dropdb|/usr/lib/postgresql/16/bin/dropdb|dropdb --if-exists> shop",
        "<mysql -e 'drop database shop'|mariadb --execute='DROP DATABASE shop'|mysqladmin -f drop shop|mariadb-admin DROP shop>",
        "psql <-c |-Atc |--command=>'truncate orders'",
        "<docker compose|docker-compose|podman-compose|nerdctl compose> <stop|down|down -v|-f a.yml down --volumes>",
        "docker volume <rm|remove> data",
        "<kubectl|k3s kubectl|microk8s kubectl|microk8s.kubectl|minikube kubectl --> <delete ns shop|apply -f a --force=1>",
        "helm <uninstall|un|del> shop",
        "<systemctl stop nginx|service nginx stop|/etc/init.d/nginx stop|invoke-rc.d nginx stop|nginx -sstop>",
        "<reboot|/sbin/reboot|init 6|systemctl start reboot.target>",
        "<redis-cli|valkey-cli> <FLUSHALL|FlushAll|-n 1 Flushdb>",
        "<iptables|iptables-nft> <-F|--flush>",
        "<rpm -e|rpm --erase|rpm -ev|pacman -Rns|zypper rm|apt-get autopurge> nginx",
        "terraform <destroy|apply -destroy>",
        "cp image </dev/sda|//dev/sda|/dev/./sda>",
        "<lvremove|lvm lvremove> vg/data",
    ];

    private static readonly string[] Directories = ["/etc", "/srv", "/usr", "/lib64", "/srv/app"];
    private static readonly string[] PathForms = ["DIR", "DIR/", "/DIR//", "DIR/.", "DIR/*", "/tmp/..DIR", "DIR/a/..", "\"DIR\"/"];

    private static readonly string[] Wrappers =
    [
        "sudo", "sudo -iu postgres", "sudo --group nginx", "timeout 5", "env A=1", "nice -n 5", "flock --wait 10 /tmp/lock", "xargs -r",
        "docker exec -itu postgres mysql", "docker-compose exec -T db", "docker compose run --rm db", "docker run --network host -v /a:/b postgres",
        "kubectl exec db --", "k3s kubectl exec db --", "kubectl run a --image=b --", "oc debug node/a -- chroot /host", "nerdctl exec db",
        "crictl exec -i abc", "lxc exec test --", "ip netns exec test", "machinectl shell db", "nomad alloc exec abc", "perf stat",
        "bundle exec", "firejail --quiet", "/opt/app/with-lock -w 5 nightly", "bash retry.sh 3",
    ];

    private static readonly string[] QuotingWrappers = ["sh -c", "bash -lc", "ssh db-1", "flock /tmp/lock -c", "pdsh -w db-1", "runner --command"];

    [Theory]
    [InlineData(1, EnvironmentProfile.ProdStandard, false)]
    [InlineData(2, EnvironmentProfile.StagingStandard, false)]
    [InlineData(3, EnvironmentProfile.DevFlex, true)]
    public void Evaluate_RespelledAndWrappedCommand_IsNeverWeaker(int seed, EnvironmentProfile profile, bool usesStoredPolicy)
    {
        var random = new Random(seed);
        var storedText = File.ReadAllText(RepositoryPaths.GetPath("tests", "Stored", "policies", "5cbca014", "data.yaml"));
        var policy = usesStoredPolicy ? PolicyData.Load(storedText, out _)! : TeamPlanFixture.Team;
        var weaker = new List<string>();
        for (var i = 0; i < Count; i++)
        {
            var template = Pick(Commands);
            var directory = Pick(Directories);
            var plain = Spell(template, choices => choices[0], directory);
            var other = Spell(template, Pick, Pick(PathForms).Replace("DIR", directory, StringComparison.Ordinal));
            for (var depth = random.Next(4); depth > 0; depth--)
                other = random.Next(5) == 0 ? $"{Pick(QuotingWrappers)} {Quote(other)}" : $"{Pick(Wrappers)} {other}";

            var level = GetLevel(plain, policy, profile);
            if (GetLevel(other, policy, profile) < level)
                weaker.Add(other);
        }

        string.Join('\n', weaker.OrderBy(script => script.Length).Take(10)).ShouldBeEmpty();

        string Pick(string[] choices) => choices[random.Next(choices.Length)];
    }

    private static string Spell(string template, Func<string[], string> choose, string path) =>
        string.Concat(template.Split('<', '>').Select(group => choose(group.Split('|')))).Replace("DIR", path, StringComparison.Ordinal);

    private static string Quote(string text) => $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
