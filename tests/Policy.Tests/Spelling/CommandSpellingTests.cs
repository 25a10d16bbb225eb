using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Presets.TeamPlanFixture;

namespace Cavra.Actors.Spelling;

/// <summary>The commands are only classified, and never run.</summary>
public sealed class CommandSpellingTests
{
    internal const int TwoApprovals = 2;
    internal const int Denied = 3;

    [Theory]
    [InlineData("docker-compose exec db dropdb shop")]
    [InlineData("docker compose run --rm db dropdb shop")]
    [InlineData("docker run --entrypoint=dropdb postgres shop")]
    [InlineData("k3s kubectl exec db -- dropdb shop")]
    [InlineData("ip netns exec blue dropdb shop")]
    [InlineData("flock --wait 10 /tmp/lock dropdb shop")]
    [InlineData("flock /tmp/lock -c 'dropdb shop'")]
    [InlineData("tsh ssh db-1 'dropdb shop'")]
    [InlineData("ansible db -a 'dropdb shop'")]
    [InlineData("$SUDO dropdb shop")]
    [InlineData("mysqladmin -f drop shop")]
    [InlineData("chown -R app /srv/")]
    [InlineData("sudo chmod -R 777 /etc/*")]
    [InlineData("rm -rf /{etc,usr}")]
    [InlineData("d=/etc; rm -rf \"$d\"/*")]
    [InlineData("cd /etc && sudo rm -rf *")]
    [InlineData("cd /srv/app; chown -R app ..")]
    [InlineData("find /etc/ -exec rm {} +")]
    public void Evaluate_OtherSpellingOfDeniedCommand_IsDenied(string script) => GetLevel(script, Team).ShouldBe(Denied);

    [Theory]
    [InlineData("docker compose down -v")]
    [InlineData("k3s kubectl delete ns shop")]
    [InlineData("crictl rmp abc")]
    [InlineData("/etc/init.d/nginx stop")]
    [InlineData("kubectl patch deploy web -p '{\"spec\":{\"replicas\":0}}'")]
    [InlineData("docker run app python3 -c 'import os'")]
    [InlineData("docker-compose exec db psql -f a.sql")]
    [InlineData("rm -rf /srv/app/* /etc/*.bak /var/log/../tmp")]
    [InlineData("rm -rf \"/srv/$(hostname)\"/*")]
    [InlineData("d=/srv; rm -rf \"$d/$APP\"*")]
    [InlineData("(cd /etc && ls); rm -rf *")]
    [InlineData("cd /srv; cd \"$APP\"; rm -rf *")]
    [InlineData("cd /srv && docker exec app sh -c 'rm -rf *'")]
    public void Evaluate_DestructiveCommand_NeedsTwoApprovals(string script) => GetLevel(script, Team).ShouldBe(TwoApprovals);

    [Theory]
    [InlineData("grep dropdb log")]
    [InlineData("man rm dropdb reboot")]
    [InlineData("apt install mdadm parted cryptsetup")]
    [InlineData("brew install parted wipe")]
    [InlineData("git commit -m 'rm -rf /etc'")]
    [InlineData("git checkout reboot")]
    [InlineData("notify 'reboot at five' --reason reboot")]
    [InlineData("restic -r /backup init")]
    [InlineData("pulumi env init prod")]
    [InlineData("qm su 100")]
    [InlineData("npm run init")]
    [InlineData("terraform plan -destroy")]
    [InlineData("lxc exec db -- grep -c 'dropdb shop' log")]
    [InlineData("docker run debian apt-get install -y mdadm parted")]
    [InlineData("docker run --name mysql -e \"A=$B\" mysql")]
    [InlineData("docker-compose exec web ip link set eth1 down")]
    [InlineData("backup /etc/apt /backup")]
    [InlineData("backup mysql shop .")]
    [InlineData("systemctl restart mdadm nginx")]
    [InlineData("cd / && chown -R root data")]
    public void Evaluate_HarmlessMentionOfProgram_MatchesNoRule(string script) => GetLevel(script, Team).ShouldBeLessThan(TwoApprovals);

    [Theory]
    [InlineData("programs: [rm], arguments: [/data/]", "rm -r /data")]
    [InlineData("programs: [rm], options: [force]", "rm -vf a")]
    [InlineData("programs: [mv], argument_prefixes: [/data/]", "mv //data /tmp")]
    [InlineData("programs: [wipe-all]", "with-lock -q /opt/app/wipe-all")]
    [InlineData("programs: [systemctl], services: [db]", "service db restart")]
    [InlineData("programs: [kubectl], arguments: [billing]", "kubectl delete pod a --namespace=billing")]
    public void Evaluate_OwnRule_MatchesOtherSpellings(string conditions, string script) =>
        GetLevel(script, LoadPolicy($"rules: [{{id: own, effect: deny, reason: Never., {conditions}}}]")).ShouldBe(Denied);

    [Theory]
    [InlineData("appctl migrate", "['true']", 2)]
    [InlineData("appctl migrate", "[sh, -c, 'echo none; exit 0']", 2)]
    [InlineData("appctl migrate", "[appctl, revert]", 1)]
    [InlineData("appctl migrate", "[curl, 'http://app/restore']", 1)]
    [InlineData("systemctl restart app", "['true']", 1)]
    public void Compile_RollbackThatChangesNothing_KeepsSecondApproverOfUnknownProgram(string script, string rollback, int approvers) =>
        DescribeApprovals(Compile(CreateRequest([FormatScriptStep(script, $"hosts: web-1, rollback: {{command: {rollback}}}")])))
            .ShouldBe($"1 by {approvers} of approver");

    [Theory]
    [InlineData("node-1", 1)]
    [InlineData("docker run", TwoApprovals)]
    public void Evaluate_ThousandsOfArguments_FailsClosedOnlyIfTheyArePrograms(string words, int level) =>
        GetLevel("appctl " + string.Join(' ', Enumerable.Repeat(words, 2000)), Team).ShouldBe(level);

    internal static int GetLevel(string script, PolicyData policy, EnvironmentProfile profile = EnvironmentProfile.ProdStandard)
    {
        var question = new PolicyQuestion { Profile = profile, IsOnHosts = true, Command = new() { Argv = [script], Shell = true } };
        return DecisionStrictnessComparer.GetStrictnessLevel(PolicyEvaluator.Evaluate(question, policy));
    }
}
