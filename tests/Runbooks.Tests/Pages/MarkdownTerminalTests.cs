using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Testing.Hosts;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Runbooks.Tests.Pages;

/// <summary>Tests how the shells and the shared state of a Markdown runbook's blocks are planned.</summary>
public sealed class MarkdownTerminalTests
{
    [Theory]
    [InlineData("sh", AdHocScript.Header + "ls | wc -l")]
    [InlineData("bash", AdHocScript.Header + "ls | wc -l")]
    [InlineData("shell", AdHocScript.Header + "ls | wc -l")]
    [InlineData("zsh", "#!/usr/bin/env zsh\nset -eu\nls | wc -l")]
    public void Load_Fence_SelectsShell(string fence, string expected) =>
        LoadPage(fence, "ls | wc -l").Runbook!.Steps.ShouldHaveSingleItem().Command.Argv.ShouldBe([expected]);

    [Theory]
    [InlineData("bash", "kubectl() { echo x; }", "kubectl get pods", "kubectl is a function or alias")]
    [InlineData("bash", "alias ls='rm -r'", "ls logs", "ls is a function or alias")]
    [InlineData("bash", "shopt -s nullglob", "ls", "`shopt -s nullglob`, which does not carry over")]
    [InlineData("sh", "set -f", "ls", "`set -f`, which does not carry over")]
    [InlineData("zsh", "a=1", "echo $a", "runs in zsh")]
    [InlineData("bash", "code=<text>", "sh -c \"$code\"", "$code may contain")]
    public void Load_StateThatCannotCarryOverSafely_IsRejected(string fence, string first, string second, string expected) =>
        LoadPage(fence, first, second).Problems.ShouldHaveSingleItem().Message.ShouldContain(expected);

    [Theory]
    [InlineData("sh")]
    [InlineData("bash")]
    public void Compile_ReadsAfterDirectoryAndVariable_StartInProdWithoutRollback(string fence)
    {
        var compiled = Compile(EnvironmentProfile.ProdStandard, LoadPage(fence, "cd /var/log\nfile=$(hostname)", "tail -n 5 \"$file\" | wc -l", "ls"));

        compiled.Problems.ShouldBeEmpty();
        compiled.Plan!.Steps.Select(s => string.Join(' ', s.Terminal!.Expected.Select(v => v.Name))).ShouldBe(["", "PWD file", "PWD"]);
        compiled.Plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
    }

    [Theory]
    [InlineData("PATH=/work")]
    [InlineData("export BASH_ENV=/work/x")]
    [InlineData("export LD_PRELOAD=/work/x.so")]
    [InlineData(". ./env.sh")]
    public void Compile_EarlierBlockChangesWhichProgramsRun_LaterBlockNeedsTwoApprovals(string first) =>
        Compile(EnvironmentProfile.DevFlex, LoadPage("bash", first, "ls")).Plan!.Steps[1].Decision.TwoKey.ShouldBeTrue();

    [Theory]
    [InlineData("IFS=/", false)]
    [InlineData("export GIT_EXTERNAL_DIFF=/work/x", false)]
    [InlineData("export $(cat settings)", false)]
    [InlineData("export TZ=UTC", true)]
    [InlineData("UNUSED=1", true)]
    public void Compile_EarlierVariable_LaterBlockIsReadOnlyOnlyIfVariableIsHarmless(string first, bool expected) =>
        ReadOnlyStepAnalyzer.IsProvenReadOnly(
            Compile(EnvironmentProfile.DevFlex, LoadPage("bash", first, "ls")).Plan!.Steps[1], EnvironmentProfile.DevFlex, PolicyData.Default)
            .ShouldBe(expected);

    [Theory]
    [InlineData("# hosts: web-1\npid=$(pgrep x)", "echo $pid", "not set on the worker")]
    [InlineData("# hosts: web-1\npid=$(pgrep x)", "# hosts: web-2\necho $pid", "the variable is not set on web-2")]
    [InlineData("cd /tmp", "#!/usr/bin/python3\nprint(1)", "A python3 script cannot receive")]
    public void Compile_StateCannotReachBlock_IsRefused(string first, string second, string expected) =>
        Compile(EnvironmentProfile.DevFlex, LoadPage("bash", first, second)).Problems.ShouldHaveSingleItem().Detail.ShouldContain(expected);

    [Fact]
    public void Compile_DirectoryChanges_ReachLaterBlocksOnTheSameMachineOnly() =>
        Compile(EnvironmentProfile.DevFlex, LoadPage("sh", "cd /tmp", "cd old", "ls", "# hosts: web-1\nls", "cd /srv\nls")).Plan!.Steps
            .Select(s => string.Join(' ', s.Terminal?.Sources ?? [])).ShouldBe(["", "1", "1 2", "", ""]);

    private static RunbookLoadResult LoadPage(string fence, params string[] blocks) => RunbookLoader.Load(
        "---\nrunbook: {id: rb-test}\n---\n# Page\n\n" + string.Concat(blocks.Select(block => $"```{fence}\n{block}\n```\n\n")));

    private static CompiledPlan Compile(EnvironmentProfile profile, RunbookLoadResult loaded)
    {
        loaded.Problems.ShouldBeEmpty();
        return PlanCompiler.Compile(new CompileRequest
        {
            Runbook = loaded.Runbook!,
            Version = 1,
            RunbookDigest = "digest",
            Profile = profile,
            Policy = PolicyData.Default,
            Inventory = TargetInventory.From(SampleInventory.ForEnvironment(TargetEnvironment.Dev)),
        });
    }
}
