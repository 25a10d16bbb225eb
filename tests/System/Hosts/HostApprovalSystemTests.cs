using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests what an approval of a host change shows, and that only the approved change runs.</summary>
public sealed partial class HostApprovalSystemTests(NginxHostFixture site) : HostSystemTestBase(site)
{
    [Theory]
    [NightlyData("web-1", "~deploy", "cp new.conf app.conf", "true")]
    [InlineData("signed", "/etc", "sudo cp /etc/new.conf /etc/app.conf", "auto")]
    public async Task Command_SourceChangesDuringApproval_InstallsItOnlyAfterANewRequest(string host, string folder, string command, string rollback)
    {
        await Site.RunOnWebAsync($"cd {folder}; echo old >app.conf; chmod 666 app.conf; echo new >new.conf");
        var run = await SubmitAsync();
        await Site.WaitForAsync(run, "waiting_for_approval");
        await Site.RunOnWebAsync($"echo late >{folder}/new.conf");

        var session = await Site.ApproveAsync(run, "failed");

        session["steps"]!.AsArray().ShouldHaveSingleItem()!["reason"]!.ToString().ShouldBe("digest_mismatch");
        (await Site.RunOnWebAsync($"cat {folder}/app.conf")).ShouldBe("old");
        await Site.ApproveAsync(await SubmitAsync(), "completed");
        (await Site.RunOnWebAsync($"cat {folder}/app.conf")).ShouldBe("late");

        async Task<long> SubmitAsync()
        {
            var body = new JsonObject { ["command"] = command, ["hosts"] = new JsonArray(host), ["rollback"] = rollback, ["diff"] = false };
            using var response = await Site.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", body);
            return JsonNode.Parse(await response.Content.ReadAsStringAsync())!["session_id"]!.GetValue<long>();
        }
    }

    [Theory]
    [InlineData("web-1", "sudo sed -i s/old/new/ /etc/typed && printf done", "-n", "+new", 0, "done", "new")]
    [NightlyData("signed", "sudo sed -i s/old/new/ /etc/typed", "--rollback=true", "+new", 0, "", "new")]
    [NightlyData("web-1", "sudo mv /etc/typed /etc/huge && sudo cp /etc/huge /etc/typed", "--no-rollback=too large", "/etc/huge", 0, "", "old")]
    [InlineData("web-1", "sudo sed -i s/old/new/ /etc/absent", "-n", "no diff", 2, "", "old")]
    [NightlyData("signed", "sudo sed -i s/old/new/ /etc/absent", "--rollback=sudo rm /etc/typed", "no diff", 2, "", "old")]
    public async Task Do_ChangeAsTyped_ShowsItsDiffAndKeepsOutputAndExitCode(
        string host, string command, string option, string shown, int exitCode, string printed, string content)
    {
        await Site.RunOnWebAsync("echo old >/etc/typed; truncate -s 200M /etc/huge");
        using var output = new StringWriter();
        var (run, exit) = await TypeAsync(output, option, host, command);

        (await Site.RunCliAsync("approvals", run)).ShouldContain(shown);
        await Site.RunCliAsync("approve", run, "--step", "1", "--as", "approver");

        (await exit, output.ToString(), await Site.RunOnWebAsync("cat /etc/typed")).ShouldBe((exitCode, printed, content));
    }

    [Theory]
    [NightlyData("644")]
    [InlineData("600")]
    public async Task Do_SourceChangesAfterItsDiff_FailsWithoutPausing(string mode)
    {
        await Site.RunOnWebAsync($"echo old >/etc/typed; echo new >/etc/typed.new; chmod {mode} /etc/typed.new");
        var (run, exit) = await TypeAsync(TextWriter.Null, "web-1", "sudo cp /etc/typed.new /etc/typed");
        await Site.RunOnWebAsync("echo bad >/etc/typed.new");

        await Site.ApproveAsync(long.Parse(run), "failed");

        (await exit, await Site.RunOnWebAsync("cat /etc/typed")).ShouldBe((1, "old"));
    }
}
