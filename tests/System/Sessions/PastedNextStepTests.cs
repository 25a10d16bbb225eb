using System.Diagnostics;
using Cavra.Actors.Testing;
using Cavra.Actors.Wire;

namespace Cavra.Actors.SystemTests.Sessions;

/// <summary>Pastes the command that a refusal offers into a shell, against a real server.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class PastedNextStepTests(DefaultInstallationFixture fixture)
{
    private const string Runbook = "runbook_id: rb-pasted\ntitle: Pasted\nenvironments: [staging]\nsteps: [{name: A, command: [uptime]}]\n";

    [Theory]
    [InlineData("cavra runbook apply pasted.yaml --as viewer", "rb-pasted")]
    [InlineData("cavra runbook apply pasted.yaml && cavra run preview rb-patsed --env staging --reason \"it's late\" -t PASTE-1", "Plan: 1 step")]
    [InlineData("cavra runbook apply pasted.yaml && cavra run preview rb-pasted --env dev -t PASTE-2", "Plan: 1 step")]
    [InlineData("cavra investigate PASTE-3 --env staging -r test && cavra do -nt PASTE-3 --as operator -- /opt/shop/tool 'a b'", "is waiting for another admin")]
    [InlineData("sed 's,uptime,/opt/shop/own,' pasted.yaml >own.yaml; cavra runbook validate own.yaml", "programs: [\"/opt/shop/own\"]")]
    public async Task Refusal_LastOfferedCommand_Succeeds(string refused, string expected)
    {
        var (_, refusal) = await RunAsync(refused);

        var (code, output) = await RunAsync(
            refusal.Split('\n').LastOrDefault(line => line.StartsWith("    cavra ", StringComparison.Ordinal)).ShouldNotBeNull(refusal));

        code.ShouldBe(0, refusal + output);
        output.ShouldContain(expected);
    }

    [Fact]
    public async Task Guided_DeniedBlock_OneAnswerProposesItsEntry()
    {
        var (_, output) = await RunAsync(
            "printf '```bash\\n/opt/shop/warm --all\\n```\\n' >page.md; printf 'p\\nq\\n' | cavra investigate PASTE-4 --env staging -r test --with page.md --guided");

        output.ShouldContain("enter p.");
        output.ShouldContain("{programs: [\"/opt/shop/warm\"], arguments: [[\"--all\"]]");
        output.ShouldContain("is waiting for another admin");
    }

    private async Task<(int Code, string Output)> RunAsync(string line)
    {
        var cli = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        await File.WriteAllTextAsync(Path.Combine(fixture.MarkerDirectory, "pasted.yaml"), Runbook, TestContext.Current.CancellationToken);
        var start = new ProcessStartInfo("bash", ["-c", $"exec 2>&1 </dev/null; cavra() {{ dotnet {ShellQuoting.Quote(cli)} \"$@\"; }}\n{line}"])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
            WorkingDirectory = fixture.MarkerDirectory,
            Environment = { ["CAVRA_DATA"] = fixture.Processes.Data.Root, ["CAVRA_HOME"] = "", ["CAVRA_API"] = "", ["CAVRA_TOKEN"] = "" },
        };
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var process = Process.Start(start)!;
        await using var stop = timeout.Token.Register(() => process.Kill(entireProcessTree: true));
        var output = await process.StandardOutput.ReadToEndAsync(timeout.Token);
        await process.WaitForExitAsync(timeout.Token);
        return (process.ExitCode, output);
    }
}
