using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

public sealed partial class HostRollbackSystemTests
{
    // The service listens once the file that its configuration names exists.
    private const string StartSlowService = """
        echo /etc/passwd >/etc/slow.conf; rm -f /run/ready
        echo 'user nobody nogroup; daemon off; pid /run/slow.pid; events {} http { server { listen 8099; return 200; } }' >/etc/slow-nginx.conf
        echo 'until [ -e $(cat /etc/slow.conf) ]; do sleep 0.2; done; exec /usr/sbin/nginx -c /etc/slow-nginx.conf' >/etc/slow.sh
        printf '[Service]\nExecStart=/bin/sh /etc/slow.sh\n' >/etc/systemd/system/slow.service
        systemctl daemon-reload; systemctl reset-failed; systemctl restart slow
        """;

    [Theory]
    [InlineData("touch /run/ready", "5m", "/run/ready")]
    [InlineData("systemctl kill slow", "5m", "/etc/passwd")]
    [NightlyData("true", "20s", "/etc/passwd")]
    public async Task RequestFailsDuringASlowStart_RollsBackOnlyIfTheServiceNeverAnswers(string meanwhile, string timeout, string content)
    {
        const string Command = "echo /run/ready | sudo tee /etc/slow.conf && sudo systemctl restart slow && curl -fsS http://localhost:8099/";
        await Site.RunOnWebAsync(StartSlowService);
        var run = await SubmitCommandAsync(Command, "signed", new() { ["timeout"] = timeout });
        await Site.ApproveWithoutWaitingAsync(run);
        await JobPoller.UntilAsync(async () => (await Site.RunCliAsync("run", "logs", $"{run}")).Contains("repeating"));

        await Site.RunOnWebAsync(meanwhile);

        (await Site.WaitForAsync(run, "failed"))["steps"]![0]!["exit_code"]!.GetValue<int>().ShouldBe(7);
        (await Site.RunOnWebAsync("curl -fs --noproxy '*' localhost:8099 && cat /etc/slow.conf")).ShouldBe(content);
    }

    [Theory]
    [InlineData("sudo tail -f followed", "attended", "completed", 2)]
    [NightlyData("sudo tail -f followed", null, "completed", 1)]
    [NightlyData("sleep 600", null, "failed", 1)]
    public async Task FinalRead_ReachesTheTimeLimit_ChangeStays(string read, string? preference, string state, int stepCount)
    {
        await Site.RunOnWebAsync("rm -f /tmp/followed");
        var run = await SubmitCommandAsync($"cd /tmp && echo new >followed && {read}", "signed", new() { ["timeout"] = "5s" }, preference);

        (await Site.ApproveAsync(run, state))["steps"]!.AsArray().Count.ShouldBe(stepCount);

        (await Site.RunOnWebAsync("cat /tmp/followed")).ShouldBe("new");
    }

    [Fact]
    public async Task CommandWithoutAnUndo_Fails_EndsAsItsApprovalSaysAndReleasesTheHost()
    {
        await Site.RunOnWebAsync(@"printf '[Service]\nType=oneshot\nExecStart=/bin/false\n' >/etc/systemd/system/failing-job.service");
        var run = await SubmitCommandAsync("sudo systemctl start failing-job", "web-1");
        await Site.WaitForAsync(run, "waiting_for_approval");
        var request = JsonNode.Parse(await Site.RunCliAsync("approvals", $"{run}", "-o", "json"))!["items"]![0]!;

        await Site.ApproveAsync(run, "failed");

        $"{request["failure_effect"]}".ShouldMention("ends the run");
        await ChangeAsync("web-1", ["touch /tmp/corrected"]);
    }
}
