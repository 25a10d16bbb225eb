using Cavra.Actors.Cli;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests <c>cavra edit</c> and <c>edit_file</c>.</summary>
public sealed partial class HostApprovalSystemTests
{
    [Fact]
    public async Task Edit_CheckFails_FileIsRestored()
    {
        var start = await Site.RunOnWebAsync(ListState);
        var edit = EditAsync("sed -i s/events/evnts/", "signed:/etc/./nginx/nginx.conf", "--then", "sudo nginx -t && sudo systemctl reload nginx");
        var run = await FindWaitingRunAsync(edit, "edit /etc/nginx/nginx.conf");

        (await Site.RunCliAsync("run", "show", $"{run}")).ShouldContain("+evnts {");
        await Site.ApproveAsync(run, "failed");

        (await edit).Code.ShouldBe(ExitCodes.Failed);
        (await Site.RunCliAsync("run", "logs", $"{run}")).ShouldContain("restored /etc/nginx/nginx.conf");
        (await Site.RunOnWebAsync(ListState)).ShouldBe(start);
    }

    [Fact]
    public async Task Edit_FileChangesDuringApproval_DraftIsAppliedToTheNewVersion()
    {
        await Site.RunOnWebAsync("seq 20 >/etc/counted");
        var first = EditAsync("sed -i s/^2$/two/", "web-1:/etc/counted");
        var run = await FindWaitingRunAsync(first, "edit /etc/counted");
        await Site.RunOnWebAsync("echo 21 >>/etc/counted");
        await Site.ApproveAsync(run, "failed");
        (await first).Code.ShouldBe(ExitCodes.Failed);
        await Site.RunOnWebAsync("seq 21 | cmp - /etc/counted");

        var second = EditAsync("true", "web-1:/etc/counted", "--resume", "--then", "sudo sed -i s/two/TWO/ /etc/counted");
        run = await FindWaitingRunAsync(second, "edit /etc/counted");
        (await Site.RunCliAsync("run", "logs", $"{run}", "--step", "1")).ShouldContain("+TWO");
        await Site.ApproveAsync(run, "completed");

        (await second).Code.ShouldBe(ExitCodes.Ok);
        await Site.RunOnWebAsync("seq 21 | sed s/^2$/TWO/ | cmp - /etc/counted");
        Directory.GetFiles(Path.Combine(Site.Installation.Data.Root, ".config"), "counted*", SearchOption.AllDirectories).ShouldBeEmpty();
    }

    [Fact]
    public async Task EditFile_PrivateFileOfAService_KeepsItsSecretAndCanBeUndone()
    {
        const string Show = "cat /etc/shop/db.conf; stat -c '%a %U' /etc/shop/db.conf";
        const string Secret = "Zq8xw3Lk29fTr7Bn";
        var start = await Site.RunOnWebAsync(
            $"umask 077; mkdir /etc/shop; echo url=postgres://app:{Secret}@db-1/shop >/etc/shop/db.conf; chown -R nobody: /etc/shop; {Show}");
        using var http = Site.Installation.CreateClient();
        http.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
        using var body = new StringContent("""
            {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "edit_file", "_meta": {"progressToken": 1}, "arguments": {
              "host": "web-1", "path": "/etc/shop/db.conf", "become": "root", "old_text": ":***@db-1", "new_text": ":***@db-2",
              "reason": "failover", "ticket_id": "EDIT-1"}}}
            """, Encoding.UTF8, "application/json");
        async Task<string> CallAsync()
        {
            using var response = await http.PostAsync(new Uri("/mcp", UriKind.Relative), body);
            return await response.Content.ReadAsStringAsync();
        }

        var call = CallAsync();
        var read = await FindWaitingRunAsync(call, "open /etc/shop/db.conf");
        await Site.Client.ApproveStepAsync(read, 1);
        var run = await FindWaitingRunAsync(call, "edit /etc/shop/db.conf");
        var session = await Site.ApproveAsync(run, "completed");

        (await call + session.ToJsonString() + await Site.RunCliAsync("run", "logs", $"{read}")).ShouldNotContain(Secret);
        (await Site.RunOnWebAsync(Show)).ShouldBe(start.Replace("db-1", "db-2", StringComparison.Ordinal));
        var undo = await Site.UndoAsync(run);
        await Site.ApproveAsync(undo, "completed");
        (await Site.RunOnWebAsync(Show)).ShouldBe(start);
    }

    [Fact]
    public async Task EditFile_PublicFileWithBecome_AsksOnceAndReachesTheRecord()
    {
        await Site.RunOnWebAsync("seq 9 >/etc/listed; chmod 644 /etc/listed");
        using var http = Site.Installation.CreateClient();
        http.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
        await Site.RunCliAsync("investigate", "EDIT-2", "--environment", "prod");
        using var body = new StringContent("""
            {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "edit_file", "_meta": {"progressToken": 1}, "arguments": {
              "host": "web-1", "path": "/etc/listed", "become": "root", "old_text": "5", "new_text": "five", "reason": "x", "ticket_id": "EDIT-2"}}}
            """, Encoding.UTF8, "application/json");

        var call = http.PostAsync(new Uri("/mcp", UriKind.Relative), body);
        await Site.ApproveAsync(await FindWaitingRunAsync(call, "edit /etc/listed"), "completed");
        using var response = await call;

        await Site.RunOnWebAsync("seq 9 | sed s/5/five/ | cmp - /etc/listed");
        var timeline = await Site.RunCliAsync("investigate", "EDIT-2", "--timeline");
        timeline.ReplaceLineEndings(" ").ShouldMention("Edit /etc/listed on web-1 as root ... Applied ... edit /etc/listed ... +five ... Approved by");
        (await Site.RunCliAsync("runbook", "draft", "EDIT-2")).ReplaceLineEndings(" ").ShouldMention("rollback: auto ... sed -i ... five");
    }
}
