using System.Diagnostics;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Scripts.Ssh;
using Cavra.Actors.Plans;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.Runbooks.Tests.Shells;

public sealed class DefaultShellTests
{
    [Theory]
    [InlineData("cd /srv\nrm data", true)]
    [InlineData(@"echo 'a\nb'", true)]
    [InlineData("kill -SIGHUP 1", true)]
    [InlineData("systemctl restart nginx", false)]
    [InlineData("#!/bin/sh\ncd /srv\nrm data", false)]
    public void Load_ScriptRollbackAndPreview_GetTheDefaultShell(string script, bool getsDefault)
    {
        var command = $"command: {JsonSerializer.Serialize(script)}";

        var step = RunbookLoader.Load($"runbook_id: rb-a\nsteps: [{{{command}, rollback: {{{command}}}, preview: {{{command}}}}}]").Runbook!.Steps[0];

        new[] { step.Command, step.Rollback!.Command, step.Preview!.Command }
            .ShouldAllBe(each => each.Argv[0] == (getsDefault ? AdHocScript.Header + script : script));
    }

    [Theory]
    [InlineData("'pg_dump shop | gzip >shop.gz'", true)]
    [InlineData("'cat /etc/hosts | wc -l'", false)]
    [InlineData("\"jq '.a | .b' in >out\"", false)]
    [InlineData("\"#!/bin/sh\\npg_dump shop | gzip >shop.gz\"", false)]
    public void Compile_Pipeline_IsCheckedOnlyInAChangeWithTheDefaultShell(string command, bool isChecked)
    {
        var request = PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, command: command, rollback: false);

        PlanFixture.CompilePlan(request).Steps[1].ChecksPipelines.ShouldBe(isChecked);
    }

    [Theory]
    [InlineData(null, 1, "")]
    [InlineData("the command uses `[[ ... ]]`", 127, "has no bash")]
    public async Task Worker_WithoutBash_UsesShOrRefusesBashSyntax(string? bashUse, int exitCode, string error)
    {
        var arguments = new AdHocShellScript(bashUse).ListWorkerArguments("/dev/stdin");
        var startInfo = new ProcessStartInfo(TestPrograms.Require("env"), ["PATH=/nonexistent", .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        using var process = Process.Start(startInfo)!;

        if (bashUse is null)
            await process.StandardInput.WriteAsync("false\nexit 0\n");
        process.StandardInput.Close();

        (await process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken)).ShouldContain(error);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        process.ExitCode.ShouldBe(exitCode);
    }
}
