using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Policy.Tests.Plans;

/// <summary>Tests the <c>folder</c> field of steps that are not playbooks.</summary>
public sealed class StepFolderPlanTests
{
    [Theory]
    [InlineData("folder: files", StepFolder.CopyPath)]
    [InlineData("folder: files, cwd: /work", "/work")]
    public void CommandStep_WithFolder_RunsInTheCopyUnlessCwdIsSet(string fields, string expected)
    {
        var loaded = RunbookLoader.LoadStored(CanonicalRunbookSerializer.ToJson(Load($"command: [ls], {fields}")));

        loaded.Runbook!.Steps[0].Cwd.ShouldBe(expected);
        Compile(loaded.Runbook).Plan!.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
    }

    [Fact]
    public void CommandStep_RunbookHasFolder_DoesNotInheritIt() =>
        RunbookLoader.Load("runbook_id: rb-a\ntitle: A\nfolder: files\nsteps: [{name: X, command: [ls]}]").Runbook!.Steps[0].Folder.ShouldBeNull();

    [Theory]
    [InlineData("[cat, values.yaml]", true)]
    [InlineData("[kubectl, get, pods]", true)]
    [InlineData("[git, log]", false)]
    [InlineData("[cat, a], preview: {command: [git, log]}", false)]
    public void CommandStep_ProgramLoadsConfigurationFromFolder_IsNotProvenReadOnly(string command, bool expected) =>
        ReadOnlyStepAnalyzer.IsProvenReadOnly(
            Compile(Load($"folder: files, command: {command}")).Plan!.Steps[^1], EnvironmentProfile.DevFlex, PolicyData.Default).ShouldBe(expected);

    [Fact]
    public void SshStep_LargeFolder_IsRefused() =>
        StepFolder.ValidateSizes(Load("folder: files, hosts: web-1, command: [ls]", InputFile.MaxBytes + 1))!.ShouldContain("larger than 10 MiB");

    private static Runbook Load(string fields, long size = 1)
    {
        var loaded = RunbookLoader.Load($"runbook_id: rb-a\ntitle: A\nsteps: [{{name: X, {fields}}}]");
        loaded.Problems.ShouldBeEmpty();
        return StepFolder.AttachStoredFolders(loaded.Runbook!, new Dictionary<string, StepFolder> { ["files"] = new("files", size, new('a', 64)) });
    }

    private static CompiledPlan Compile(Runbook runbook) => PlanCompiler.Compile(
        new CompileRequest { Runbook = runbook, Version = 1, RunbookDigest = "", Profile = EnvironmentProfile.DevFlex, Policy = PolicyData.Default });
}
