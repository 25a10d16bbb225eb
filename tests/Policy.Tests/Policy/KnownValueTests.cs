using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Plans.ProductionPlanFixture;

namespace Cavra.Actors.Policy;

/// <summary>Rules apply to the values that a command's variables are known to have.</summary>
public sealed class KnownValueTests
{
    private const string RootRule = "destructive.root";

    [Theory]
    [InlineData("DIR=/etc; chown -R app \"$DIR\"", RootRule)]
    [InlineData("pkg=./x.deb; apt-get install -y \"$pkg\"", "packages.from-files")]
    [InlineData("QUERY='drop database shop'; psql -c \"$QUERY\"", "sql.drop-database")]
    [InlineData("what=database; psql -c \"drop $what $(cat name)\"", "sql.drop-database")]
    [InlineData("DEVICE=/dev/sdb; cp /srv/img \"$DEVICE\"", "destructive.device-write")]
    [InlineData("DEVICE=/dev/sdb; cat /srv/img >\"$DEVICE\"", "destructive.device-write")]
    [InlineData("for d in /dev/sd*; do cp /srv/img \"$d\"; done", "destructive.device-write")]
    [InlineData("opt=-r; rm \"$opt\" /srv/x", "destructive.rm-recursive")]
    [InlineData("a=-i; b=$a; sed \"$b\" s/a/b/ /etc/passwd", PolicyEvaluator.AllowListRule)]
    [InlineData("#!/bin/bash\nv='{ print '; v+='| \"sh\" }'; awk \"$v\"", PolicyEvaluator.AllowListRule)]
    [InlineData("v=PATH=/tmp; export \"$v\"; ls", "opaque.allow-list")]
    [InlineData("chown -R app \"$(echo /etc)\"", RootRule)]
    [InlineData("f() true; if true; then d=/etc; fi; chown -R app \"$d\"", RootRule)]
    [InlineData("base=; chown -R app \"$base/\"", RootRule)]
    [InlineData("args='-R app /etc'; chown $args", RootRule)]
    [InlineData("IFS=,; args=-R,app,/etc; chown $args", RootRule)]
    [InlineData("opts=\"-R $(id -un)\"; chown $opts /etc", RootRule)]
    [InlineData("cd /etc && chown -R app \"$PWD\"", RootRule)]
    [InlineData("d=/etc; test -e x && d=/srv/a; chown -R app \"$d\"", RootRule)]
    [InlineData("d=/etc; test -e x &&\n d=/srv/a\nchown -R app \"$d\"", RootRule)]
    [InlineData("d=/etc; true || d=/srv/a && chown -R app \"$d\"", RootRule)]
    [InlineData("d=/etc; (d=/srv/a); d=/srv/b | cat; d=/srv/c & d=/srv/d true; chown -R app \"$d\"", RootRule)]
    [InlineData("d=/etc; if test -e x; then d=/srv/a; else chown -R app \"$d\"; fi", RootRule)]
    [InlineData("d=/srv/a; case $1 in all) d=/etc;; *) d=/srv/b;; esac; chown -R app \"$d\"", RootRule)]
    [InlineData("d=/srv/a; while true; do chown -R app \"$d\"; d=/etc; done", RootRule)]
    [InlineData("d=/etc; local d=/srv/a; chown -R app \"$d\"", RootRule)]
    [InlineData("readonly d=/etc; export d=/srv/a; chown -R app \"$d\"", RootRule)]
    [InlineData("pick() { d=/etc; }; outer() { pick; }; d=/srv/a; outer; chown -R app \"$d\"", RootRule)]
    [InlineData("d=/srv/a; trap 'chown -R app \"$d\"' EXIT; d=/etc", RootRule)]
    [InlineData("set -- /etc; for d do chown -R app \"$d\"; done", RootRule)]
    [InlineData("for d do chown -R app /etc; done", RootRule)]
    [InlineData("set -- a b /etc; while test $# -gt 0; do chown -R app \"$1\"; shift; done", RootRule)]
    [InlineData("#!/bin/bash\nread -ra p <<< '/srv/a /etc'; chown -R app \"${p[1]}\"", RootRule)]
    [InlineData("#!/bin/bash\nmapfile -t p <<E\n/srv/a\n/etc\nE\nchown -R app \"${p[@]}\"", RootRule)]
    [InlineData("#!/bin/bash\nread -r -d '' q <<E\nselect 1;\ndrop database shop\nE\npsql -c \"$q\"", "sql.drop-database")]
    [InlineData("#!/bin/bash\ndeclare -A d=([a]=/srv/a); k=a; d[$k]=/etc; chown -R app \"${d[a]}\"", RootRule)]
    [InlineData("#!/bin/bash\ndeclare -A d=([a]=/srv/a [ab]=/etc); k=b; chown -R app \"${d[a$k]}\"", RootRule)]
    [InlineData("#!/bin/bash\ndeclare -n a=b b=a d=t; t=/etc; chown -R \"$a\" \"$d\"", RootRule)]
    [InlineData("d=/srv/a; test -e x && d=; chown -R app \"$d/\"", RootRule)]
    public void Evaluate_ValueReachesCommand_MatchesRule(string script, string rule) =>
        Evaluate(script).Rules.Select(hit => hit.Id).ShouldContain(rule);

    [Theory]
    [InlineData("d=/etc; ls \"$d\"; d=/srv/a; chown -R app \"$d\"")]
    [InlineData("d=/etc; ls \"$d\"; readonly d=/srv/a; chown -R app \"$d\"")]
    [InlineData("d=/var; d=$d/app; chown -R app \"$d\"")]
    [InlineData("d=/srv/a; chown -R app \"$d\"; d=/etc; ls \"$d\"")]
    [InlineData("d=/etc; cd /srv && d=/srv/a && chown -R app \"$d\"")]
    [InlineData("d=/etc; read -r d; chown -R app \"$d\"")]
    [InlineData("d=/etc; d=$(mktemp -d); chown -R app \"$d\"")]
    [InlineData("d=/srv/a; d=/etc ls; (d=/etc; ls \"$d\"); chown -R app \"$d\"")]
    [InlineData("d=/srv/a; chown -R app \"${d:-/etc}\"")]
    [InlineData("d=; chown -R app \"${d:?}/\"")]
    [InlineData("for d in /etc /var; do ls \"$d\"; done; for d in /srv/a /srv/b; do chown -R app \"$d\"; done")]
    [InlineData("show() { d=/etc; ls \"$d\"; }; show; d=/srv/a; chown -R app \"$d\"")]
    [InlineData("show() { local d; d=/etc; ls \"$d\"; }; d=/srv/a; show; chown -R app \"$d\"")]
    [InlineData("fix() { chown -R app \"$d\"; }; d=/etc; ls \"$d\"; d=/srv/a; fix")]
    [InlineData("show() { ls \"$1\"; }; fix() { chown -R app \"$1\"; }; show /etc; fix /srv/a")]
    [InlineData("file=\"$(date +%F)-report.tar\"; rm \"$file\"")]
    [InlineData("list=; for f in a b c; do list=\"$list $f\"; list=\"$list.gz\"; done; touch \"$list\"")]
    [InlineData("d=; if test -d /srv/a; then d=/srv/a; else d=/srv/b; fi; chown -R app \"$d/\"")]
    [InlineData("d=\"${APP_DIR:-}\"; test -n \"$d\" || exit 1; chown -R app \"$d\"/*")]
    [InlineData("#!/bin/bash\nd=/etc; ls $d; read -r -t 5 d </srv/list; chown -R app \"$d\"")]
    [InlineData("#!/bin/bash\nread -r a d <<< '/etc /srv/a'; ls \"$a\"; chown -R app \"$d\"")]
    [InlineData("#!/bin/bash\ndeclare -A d=([conf]=/etc [data]=/srv/a); d[log]=/var; chown -R app \"${d[data]}\"")]
    [InlineData("#!/bin/bash\ndeclare -A c=([a]=1 [b]=2 [c]=3 [d]=4 [e]=5 [f]=6); touch \"/srv/${c[a]}${c[b]}${c[c]}${c[d]}${c[e]}\"")]
    public void Evaluate_ValueCannotReachCommand_StaysAllowed(string script) => Evaluate(script).Verdict.ShouldBe(Verdict.Allow);

    [Fact]
    public void Evaluate_ValuesDerivedFromLongLoop_ChecksEachOnce()
    {
        var names = string.Join(' ', Enumerable.Range(0, 500).Select(n => $"srv/app{n}"));
        string CreateScript(string last) => $"for n in {names} {last}; do a=/$n; b=/srv/$n; c=$b.old; chown -R app \"$a\" \"$b\" \"$c\"; done";

        Evaluate(CreateScript("srv/last")).Verdict.ShouldBe(Verdict.Allow);
        Evaluate(CreateScript("etc")).Rules[0].Id.ShouldBe(RootRule);
    }

    [Theory]
    [InlineData("touch", Verdict.Deny)]
    [InlineData("echo", Verdict.Allow)]
    public void Evaluate_TooManyCombinations_FailsClosedUnlessOnlyPrinted(string program, Verdict expected)
    {
        var options = string.Concat(Enumerable.Range(0, 40).Select(n => $"test -e {n} && x=\"$x.{n}\"\n"));

        Evaluate($"x=\n{options}{program} \"$x\"").Verdict.ShouldBe(expected);
    }

    [Theory]
    [InlineData("a=$a$a; ")]
    [InlineData("b=$a; a=$b; ")]
    [InlineData("a=${a//x/xxxxxxxx}; ")]
    public void Evaluate_RunawayValue_IsDeniedWithReason(string step) =>
        Evaluate($"a=xx; {string.Concat(Enumerable.Repeat(step, 900))}touch \"$a\"").Reason.ShouldContain("too many possible values");

    [Theory]
    [InlineData("opt=-r; rm \"$opt\" /srv/x", true, BlastRadius.Low)]
    [InlineData("scope=--all; kubectl rollout restart deployment \"$scope\"", false, BlastRadius.High)]
    public void Compile_KnownValue_SetsFactsOfTheStep(string script, bool isDestructive, BlastRadius radius)
    {
        var step = PlanCompiler.Compile(CreateRequest(PolicyData.Default, FormatScriptStep(script))).Plan!.Steps[0];

        (step.Destructive, step.BlastRadius, step.Decision.TwoKey).ShouldBe((isDestructive, radius, true));
    }

    [Fact]
    public void Compile_ChainMakesReadMutating_NeedsRollback() =>
        GetOutcome(CreateRequest(PolicyData.Default, FormatScriptStep("a=-delete; b=$a; find /srv/x \"$b\""))).ShouldBe("rollback_required");

    [Theory]
    [InlineData("/srv/app", false)]
    [InlineData("/var", true)]
    public void FindDenialReason_AnswerIsKnown_WorkerAppliesRule(string answer, bool isDenied)
    {
        var plan = PlanCompiler.Compile(CreateRequest(PolicyData.Default, "{name: Which, id: which, ask: Which one, outputs: [{name: dir}]}",
            FormatScriptStep("DIR={{steps.which.dir}}; target=$DIR; chown -R app \"$target\""))).Plan!;
        var step = StepOutputSubstitution.SubstituteOutputs(plan.Steps[1], [new("steps.which.dir", answer)], StepOrigin.FromPlan(plan));

        plan.Steps[1].Decision.Verdict.ShouldNotBe(Verdict.Deny);
        (WorkerPolicyChecker.FindDenialReason(step, PolicyData.Default, plan.EnvironmentProfile, plan.ValidationMode, isRollback: false) is not null)
            .ShouldBe(isDenied);
    }

    [Theory]
    [InlineData("/srv/copy", false)]
    [InlineData("/dev/sdb", true)]
    public void EvaluatePlan_AnswerMakesStepDestructive_RequirementApplies(string answer, bool applies)
    {
        var policy = LoadPolicy("requirements: [{id: storage, when: step.destructive, approval: 2 of storage}]");
        var plan = PlanCompiler.Compile(CreateRequest(PolicyData.Default, "{name: Which, id: which, ask: Which one, outputs: [{name: to}]}",
            FormatScriptStep("to={{steps.which.to}}; cp /srv/img \"$to\""))).Plan!;
        var step = StepOutputSubstitution.SubstituteOutputs(plan.Steps[1], [new("steps.which.to", answer)], StepOrigin.FromPlan(plan));
        var change = new ChangeRequest
        {
            Requester = "ann",
            Person = "ann",
            Kind = default,
            Groups = [],
            TicketId = "CHG-1",
            At = DateTimeOffset.UnixEpoch,
            HostLabels = [],
        };

        var findings = PlanRequirementChecker.EvaluatePlan(policy, plan with { Steps = plan.Steps.SetItem(1, step) }, change);

        (findings is not null).ShouldBe(applies);
    }

    [Theory]
    [InlineData("chown -R app \"$DIR\"", Verdict.Deny)]
    [InlineData("DIR=/srv/app; chown -R app \"$DIR\"", Verdict.Allow)]
    public void Evaluate_CarriedState_AppliesRule(string script, Verdict expected) =>
        Evaluate(ShellRestoreScript.PrependState(new() { Argv = [script], Shell = true }, [new("DIR") { Value = "/etc" }]).Argv[0])
            .Verdict.ShouldBe(expected);

    [Theory]
    [InlineData("chown -R app \"$OLD_TOKEN\"", "/etc", RootRule)]
    [InlineData("cp /srv/img \"$OLD_TOKEN\"", "/dev/sdb", "destructive.device-write")]
    [InlineData("chown -R app \"$OLD_TOKEN\"", "/srv/app", null)]
    [InlineData("redis-cli -a \"$OLD_TOKEN\" ping", "k3y 'x;$", null)]
    public void FindSecretDenialReason_RevealedValue_NamesRuleWithoutValue(string script, string value, string? rule)
    {
        var plan = PlanCompiler.Compile(CreateRequest(PolicyData.Default, FormatScriptStep(script))).Plan!;
        var step = plan.Steps[0] with { Terminal = new() { State = [new() { Variables = [new("OLD_TOKEN") { Value = value }] }] } };

        var reason = WorkerPolicyChecker.FindSecretDenialReason(step, PolicyData.Default, plan.EnvironmentProfile, plan.ValidationMode, false);

        (reason is null).ShouldBe(rule is null, reason);
        reason?.ShouldContain(rule!);
        reason?.ShouldNotContain(value);
    }

    private static PolicyDecision Evaluate(string script) => PolicyEvaluator.Evaluate(
        new() { Profile = EnvironmentProfile.ProdStandard, Command = new() { Argv = [script], Shell = true } }, PolicyData.Default);
}
