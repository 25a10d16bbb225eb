using System.Diagnostics;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;
using static Cavra.Actors.ApiHost.Tests.Teams.TwoTeams;

namespace Cavra.Actors.ApiHost.Tests.Targets;

// Tests the previews and the undo that the kind adds.
public sealed partial class FourthKindTests
{
    [Theory]
    [InlineData("cli")]
    [InlineData("yaml")]
    public async Task Change_WithoutOptions_IsPreviewedAndUndone(string door)
    {
        var name = $"undone-{door}";
        var run = await RequestChangeAsync(door, name);

        (await RunCliAsync("run", "show", $"{run}")).ShouldContain("+ on");
        fixture.Flags[name].ShouldBe("off");
        await ApproveAndCompleteAsync(run);
        fixture.Flags[name].ShouldBe("on");

        await RunCliAsync("run", "undo", $"{run}");
        var undo = await FindNewestRunAsync(name);
        await Member.WaitForStateAsync(undo, "waiting_for_approval");
        (await ReadOutputAsync(undo)).ShouldContain("+ off");
        await Expect(fixture.Teams.Lead.PostAsync($"/api/v1/executions/{undo}/approve", new { step_number = 2, approved = true }));
        await Member.WaitForStateAsync(undo, "completed");
        fixture.Flags[name].ShouldBe("off");
    }

    [Theory]
    [InlineData("cli")]
    [InlineData("yaml")]
    public async Task Change_TargetChangedSinceItsPreview_DoesNotRun(string door)
    {
        var name = $"drifted-{door}";
        var run = await RequestChangeAsync(door, name);
        fixture.Flags[name] = "other";

        await Expect(VoteAsync(run, fixture.Teams.Lead));

        (await Member.WaitForStateAsync(run, "paused", "failed", "completed")).ToString().ShouldContain("digest_mismatch");
        fixture.Flags[name].ShouldBe("other");
    }

    [Fact]
    public async Task AutomaticRollback_StepFailsAfterItsChange_RestoresTheFlag()
    {
        fixture.AddVendor("failing");
        var step = $"{{target: vendor/failing, command: '{FormatPut("failing", "on")}', expect: {{exit_code: 1}}, rollback: auto}}";
        await Expect(SaveRunbookAsync(fixture.Teams.Lead, "rb-pay-failing", step));
        var run = await StartRunbookAsync("rb-pay-failing");

        await ApproveAsync(run);

        var view = await Member.WaitForStateAsync(run, "failed", "paused", "rolled_back");
        view.GetProperty("steps")[0].GetProperty("state").ToString().ShouldBe("rolled_back", view.ToString());
        fixture.Flags["failing"].ShouldBe("off");
    }

    /// <summary>Adds a vendor, and returns the run that waits for the approval to turn its flag on.</summary>
    private async Task<long> RequestChangeAsync(string door, string name)
    {
        fixture.AddVendor(name);
        var command = FormatPut(name, "on");
        if (door == "cli")
        {
            await RunCliAsync("do", "--target", $"vendor/{name}", "--detach", "--no-stdin", "--reason", "a test", "--", command);
        }
        else
        {
            await Expect(SaveRunbookAsync(fixture.Teams.Lead, $"rb-pay-{name}", $"{{target: vendor/{name}, command: '{command}'}}"));
            await StartRunbookAsync($"rb-pay-{name}");
        }

        var run = await FindNewestRunAsync(name);
        await Member.WaitForStateAsync(run, "waiting_for_approval");
        return run;
    }

    private async Task<long> FindNewestRunAsync(string name)
    {
        using var page = JsonDocument.Parse(await RunCliAsync("run", "list", "--target", $"vendor/{name}", "--output", "json"));
        return page.RootElement.GetProperty("items")[0].GetProperty("session_id").GetInt64();
    }

    private async Task<string> RunCliAsync(params string[] arguments)
    {
        var home = Directory.CreateTempSubdirectory("cavra-home-");
        var program = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        using var cli = Process.Start(new ProcessStartInfo("dotnet", [program, .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
            Environment = { ["HOME"] = home.FullName, ["CAVRA_API"] = Member.Http.BaseAddress!.ToString(), ["CAVRA_TOKEN"] = Member.Token },
        })!;
        try
        {
            var streams = await Task.WhenAll(cli.StandardOutput.ReadToEndAsync(), cli.StandardError.ReadToEndAsync())
                .WaitAsync(TestApiServer.WaitTimeout);
            await cli.WaitForExitAsync().WaitAsync(TestApiServer.WaitTimeout);
            cli.ExitCode.ShouldBe(0, string.Concat(streams));
            return streams[0];
        }
        finally
        {
            cli.Kill();
            home.Delete(recursive: true);
        }
    }
}
