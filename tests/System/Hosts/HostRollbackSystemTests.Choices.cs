using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

public sealed partial class HostRollbackSystemTests
{
    [Fact]
    public async Task UndoChoice_ChangeIsLeftOut_StaysAndProtectsWhatCameBeforeIt()
    {
        var folder = await CreateJobFolderAsync("echo a=1 >a.conf; echo b=1 >b.conf; echo orders >data");
        await ChangeAsync("signed", [$"sed -i s/1/2/ {folder}/a.conf", $"sed -i s/1/2/ {folder}/b.conf", $"cp {folder}/data {folder}/data.bak"]);
        await ChangeAsync("signed", [$"sed -i s/2/3/ {folder}/b.conf"]);
        var all = (await PostUndoAsync("undo/preview", new()))["changes"]!.AsArray();
        var selection = new JsonObject { ["leave_out"] = new JsonArray($"{all[^1]!["selection_id"]}") };

        var offer = (await PostUndoAsync("undo/preview", selection))["changes"]!.AsArray();
        await Site.ApproveAsync((long)(await PostUndoAsync("undo", selection))["session_id"]!, "completed");

        all.ShouldAllBe(change => (bool)change!["is_selected"]! && change["changed_at"] != null && $"{change["targets"]![0]}" == "signed");
        offer.Select(change => (bool)change!["is_selected"]!).ShouldBe([true, false, false, false]);
        string.Join(' ', offer.Select(change => change!["detail"])).ShouldMention("same data ... only copy ... left out");
        (await Site.RunOnWebAsync($"cd {folder}; cat a.conf b.conf data.bak")).Trim().ShouldBe("a=1\nb=3\norders");
    }

    [Theory]
    [NightlyData("root")]
    [InlineData("nobody")]
    public async Task Undo_OlderRunOfTheSameFile_KeepsTheLaterChange_WhichCanStillBeUndone(string owner)
    {
        var folder = await CreateJobFolderAsync("printf 'a=1\\nb=1\\n' >app.conf; chmod 640 app.conf", owner);
        var readFile = $"cat {folder}/app.conf; stat -c '%U %a' {folder}/app.conf";
        var older = await ChangeAsync("signed", [$"sudo sed -i s/a=1/a=2/ {folder}/app.conf"]);
        var newer = await ChangeAsync("signed", [$"sudo sed -i s/b=1/b=2/ {folder}/app.conf"]);

        await Site.ApproveAsync(await Site.UndoAsync(older), "completed");
        (await Site.RunOnWebAsync(readFile)).Trim().ShouldBe($"a=1\nb=2\n{owner} 640");

        await Site.ApproveAsync(await Site.UndoAsync(newer), "completed");
        (await Site.RunOnWebAsync(readFile)).Trim().ShouldBe($"a=1\nb=1\n{owner} 640");
    }

    [Fact]
    public async Task Undo_LaterChangeOfAnotherUserStays_StopsBeforeItsApproval()
    {
        var folder = await CreateJobFolderAsync("echo a=1 >app.conf");
        var older = await ChangeAsync("signed", [$"sed -i s/1/2/ {folder}/app.conf"]);
        var newer = await ChangeAsync("signed", [$"echo b=1 | sudo tee -a {folder}/app.conf"]);

        var undo = await Site.UndoAsync(older);

        var stopped = await Site.Client.WaitUntilSettledAsync(undo);
        await Site.Client.CancelSessionAsync(undo);
        $"{stopped["state"]}".ShouldBe("paused");
        stopped.ToJsonString().ShouldMention($"signed ... app.conf cannot be restored ... run {newer}");
        (await Site.RunOnWebAsync($"cat {folder}/app.conf")).Trim().ShouldBe("a=2\nb=1");
    }

    [Fact]
    public async Task Undo_SecondPartIsRetried_AsksWithItsDiff()
    {
        var folder = await CreateJobFolderAsync("echo a=1 >own.conf; echo b=1 >/etc/retried.conf");
        var run = await ChangeAsync("signed", ["sudo sed -i s/1/2/ /etc/retried.conf", $"sed -i s/1/2/ {folder}/own.conf"]);
        var undo = await Site.UndoAsync(run);
        await Site.WaitForAsync(undo, "waiting_for_approval");
        await Site.RunOnWebAsync("echo theirs=1 >>/etc/retried.conf");
        await Site.ApproveAsync(undo, "paused");

        await Site.Client.SendDirectiveAsync(undo, "retry");

        await Site.WaitForAsync(undo, "waiting_for_approval");
        (await Site.RunCliAsync("approvals", $"{undo}")).ShouldMatch(@"(?s)What would change.*\+b=1");
        await Site.RunCliAsync("approve", $"{undo}");
        await Site.WaitForAsync(undo, "completed");
    }

    [Fact]
    public async Task UndoChoice_RestartIsLeftOut_IsNotRepeated()
    {
        const string ReadProcess = "systemctl show -p MainPID consumer";
        var folder = await CreateJobFolderAsync("echo a=1 >a.conf");
        await ChangeAsync("signed", [$"sed -i s/1/2/ {folder}/a.conf"]);
        var restart = await ChangeAsync("signed", ["sudo systemctl restart consumer"]);
        var process = await Site.RunOnWebAsync(ReadProcess);

        var mistyped = await PostUndoAsync("undo", new() { ["leave_out"] = new JsonArray($"{restart}/99") });
        var id = (await PostUndoAsync("undo/preview", new()))["changes"]![1]!["selection_id"];
        await Site.ApproveAsync((long)(await PostUndoAsync("undo", new() { ["leave_out"] = new JsonArray($"{id}") }))["session_id"]!, "completed");

        mistyped.ToJsonString().ShouldMention("leave_out ... /99");
        (await Site.RunOnWebAsync($"cat {folder}/a.conf")).Trim().ShouldBe("a=1");
        (await Site.RunOnWebAsync(ReadProcess)).ShouldBe(process);
    }

    [Fact]
    public async Task UndoOffer_AfterAFetch_DoesNotListIt()
    {
        var folder = await CreateJobFolderAsync("echo orders >data; git init -q repo");
        await ChangeAsync("signed", [$"cp {folder}/data {folder}/data.bak", $"git -C {folder}/repo fetch --all"]);

        var offer = await PostUndoAsync("undo/preview", new());

        offer["not_undone"]!.AsArray().ShouldBeEmpty();
        $"{offer["changes"]!.AsArray().ShouldHaveSingleItem()!["name"]}".ShouldStartWith("cp");
    }
}
