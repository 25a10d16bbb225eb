using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

public sealed partial class HostRollbackSystemTests
{
    [Fact]
    public async Task UndoOffer_AfterAnUnknownProgram_RestoresEdits_AndLeavesTheBackupToTheRequester()
    {
        var folder = await CreateJobFolderAsync("echo workers=5 >app.conf; echo orders >data");
        await ChangeAsync("signed", [$"sed -i s/5/20/ {folder}/app.conf", $"cp {folder}/data {folder}/data.bak", UnknownCheck]);

        var released = await PostUndoAsync("undo", new());
        var offer = await PostUndoAsync("undo/preview", new());
        await UndoAsync();

        $"{released["code"]}".ShouldBe("nothing_to_undo");
        $"{offer["undone"]!.AsArray().ShouldHaveSingleItem()}".ShouldStartWith("sed");
        (await Site.RunOnWebAsync($"cd {folder}; cat app.conf data.bak")).Trim().ShouldBe("workers=5\norders");
        await UndoAsync(ListSelectionIds(offer).ShouldHaveSingleItem());
        (await Site.RunOnWebAsync($"ls {folder}")).Trim().ShouldBe("app.conf\ndata");
    }

    [Fact]
    public async Task UndoOffer_AfterADeletion_SelectsNothing_AndNeverRestoresALinkToAMissingTarget()
    {
        var folder = await CreateJobFolderAsync("mkdir 1 2 empty; touch 1/gone-a 1/gone-b; ln -s 1 current; echo old >release");
        await ChangeAsync("signed", [$"ln -sfn 2 {folder}/current", $"sed -i s/old/new/ {folder}/release"]);
        var mirror = await StartChangeAsync("signed", [$"rsync -av --delete {folder}/empty/ {folder}/1/ && rmdir {folder}/1"]);
        await Site.WaitForAsync(mirror, "waiting_for_approval");
        (await Site.RunCliAsync("approvals", $"{mirror}")).ShouldMatch("(?s)destroys data.*delete 2 entries.*gone-a");
        await Site.ApproveAsync(mirror, "completed");

        var offer = await PostUndoAsync("undo/preview", new());
        var undo = await UndoAsync(ListSelectionIds(offer));

        offer["undone"]!.AsArray().ShouldBeEmpty();
        (await Site.RunCliAsync("run", "logs", $"{undo}")).ShouldMention("current stays ... missing");
        (await Site.RunOnWebAsync($"cd {folder}; readlink current; cat release")).Trim().ShouldBe("2\nold");
    }

    /// <summary>The oracle is the host: every record that exists before the undo must exist after it, outside Cavra's own copies.</summary>
    [Theory]
    [CoveredBy(
        "HostRollbackSystemTests.UndoOffer_AfterAnUnknownProgram_RestoresEdits_AndLeavesTheBackupToTheRequester",
        "HostRollbackSystemTests.UndoAll_CopyBeforeAnIrreversibleChange_KeepsItUnlessItIsSelected")]
    [InlineData(2, 2)]
    [NightlyData(1, 4)]
    [NightlyData(2, 4)]
    [NightlyData(3, 4)]
    [NightlyData(4, 4)]
    public async Task UndoOffer_GeneratedJob_LosesNoData_AndWithholdsOnlyCopies(int seed, int jobCount)
    {
        var random = new Random(seed);
        var folder = await CreateJobFolderAsync("for n in 0 1 2 3; do echo record-$n >data$n; echo size=1 >app$n.conf; done");
        var jobs = Enumerable.Range(0, jobCount).Select(n => new Queue<string>(
        [
            $"sed -i s/1/2/ {folder}/app{n}.conf",
            random.Next(2) == 0 ? $"cp {folder}/data{n} {folder}/copy{n}" : $"cat {folder}/data{n} > {folder}/copy{n}",
            random.Next(2) == 0 ? UnknownCheck : $"{UnknownCheck} {folder}/data{n}",
        ])).ToList();
        var commands = new List<string>();
        while (jobs.FindAll(job => job.Count > 0) is [_, ..] open)
            commands.Add(open[random.Next(open.Count)].Dequeue());
        await ChangeAsync("signed", [.. commands]);

        var offer = await PostUndoAsync("undo/preview", new());
        await UndoAsync();

        var state = await Site.RunOnWebAsync($"cat {folder}/* | sort -u");
        state.Trim().ShouldBe("record-0\nrecord-1\nrecord-2\nrecord-3\nsize=1", string.Join('\n', commands));
        (offer["undone"]!.AsArray().Count, ListSelectionIds(offer).Length).ShouldBe((jobCount, jobCount), "undone and withheld");
    }

    [Fact]
    public async Task Undo_RootsChangesInAnotherUsersDirectory_RestoresThemExactly_ButNoFailureDoes()
    {
        var folder = await CreateJobFolderAsync("""
            mkdir 1 2; ln -s 1 current; echo port=1 | tee app.conf old.conf rooted.conf .env >inplace.conf; chmod 600 .env
            """, owner: "nobody");
        var listState = $"cd {folder} || exit; find . -mindepth 1 -printf '%p %y %m %u:%g %l\\n' | sort; head *.conf .env; stat -c '%i %y' inplace.conf";
        var start = await Site.RunOnWebAsync(listState);
        string[] commands =
        [
            $"sudo sed -i.bak s/1/2/ {folder}/app.conf", $"sudo sed -i s/1/2/ {folder}/.env {folder}/rooted.conf",
            $"echo port=2 | sudo tee -a {folder}/inplace.conf", $"sudo rm {folder}/old.conf", $"sudo mkdir {folder}/logs",
            $"sudo ln -sfn 2 {folder}/current && sudo systemctl reload nginx && false",
        ];
        var run = await StartChangeAsync("signed", commands);
        await Site.WaitForAsync(run, "waiting_for_approval");
        (await Site.RunCliAsync("approvals", $"{run}")).ShouldNotContain("no automatic undo");

        await Site.ApproveAsync(run, "failed");

        (await Site.RunOnWebAsync($"readlink {folder}/current")).Trim().ShouldBe("2");
        await UndoAsync();
        (await Site.RunOnWebAsync(listState)).ShouldBe(start);
    }

    [Theory]
    [InlineData("rm app/app.conf; ln -s ../victim/app.conf app/app.conf", "completed")]
    [InlineData("mv app moved; ln -s victim app", "paused")]
    public async Task Undo_AnotherUserReplacesThePathWithALink_RootDoesNotFollowIt(string swap, string state)
    {
        var folder = await CreateJobFolderAsync("mkdir app; echo port=1 >app/app.conf");
        await Site.RunOnWebAsync($"cd {folder} || exit; mkdir -m 700 victim; echo hidden-text >victim/app.conf");
        await ChangeAsync("signed", [$"echo port=2 | sudo tee {folder}/app/app.conf"]);
        await Site.RunOnWebAsync($"cd {folder} || exit; {swap}");

        var undo = (long)(await PostUndoAsync("undo", new()))["session_id"]!;
        await Site.ApproveAsync(undo, state);

        (await Site.RunOnWebAsync($"cat {folder}/victim/app.conf")).Trim().ShouldBe("hidden-text");
        (await Site.RunCliAsync("run", "logs", $"{undo}")).ShouldNotContain("hidden-text");
        if (state == "paused")
            await Site.RunCliAsync("run", "cancel", $"{undo}", "--reason", "the path is gone");
    }

    [Fact]
    public async Task EditOfAnEnvFile_ThatEveryoneCanRead_ShowsApprovers_OnlyTheNames()
    {
        var folder = await CreateJobFolderAsync("printf 'TAG=1\\nREGION=plain-text\\n' >.env");

        var run = await StartChangeAsync("signed", [$"sed -i s/1/2/ {folder}/.env"]);
        await Site.WaitForAsync(run, "waiting_for_approval");
        var review = await Site.RunCliAsync("approvals", $"{run}", "--as", "approver");
        await Site.ApproveAsync(run, "completed");
        var undo = await UndoAsync();

        review.ShouldContain("sets TAG");
        review.ShouldNotContain("REGION");
        review.ShouldNotContain("TAG=");
        (await Site.RunCliAsync("run", "logs", $"{run}")).ShouldNotContain("TAG");
        (await Site.RunCliAsync("run", "logs", $"{undo}")).ShouldNotContain("plain-text");
        (await Site.RunOnWebAsync($"cat {folder}/.env")).ShouldStartWith("TAG=1");
    }

    [Fact]
    public async Task Restart_ServiceThatDiesAtOnce_IsReported()
    {
        await Site.RunOnWebAsync("""
            printf '[Service]\nExecStart=/bin/sh -c "sleep 0.2; exit 1"\n' >/etc/systemd/system/brief.service; systemctl daemon-reload
            """);

        var run = await ChangeAsync("signed", ["sudo systemctl restart brief"]);

        (await Site.RunCliAsync("run", "logs", $"{run}")).ShouldMention("brief.service did not stay up");
        await Site.RunOnWebAsync("systemctl reset-failed brief");
    }

    [Fact]
    public async Task Queue_UserThatAnEarlierLineCreates_IsNotRefused()
    {
        await ChangeAsync("signed", ["sudo useradd -m newcomer", "sudo -u newcomer touch /home/newcomer/ready"]);

        (await Site.RunOnWebAsync("stat -c %U /home/newcomer/ready")).Trim().ShouldBe("newcomer");
    }

    [Fact]
    public async Task UndoOffer_QueueOnTwoHosts_NamesBoth()
    {
        JsonObject CreateLine(string command) => new() { ["command"] = command, ["hosts"] = new JsonArray("job-1,job-2") };
        var request = CreateLine("touch offered-copy && cp offered-copy offered-copy.bak");
        request["then"] = new JsonArray(CreateLine("sync"), CreateLine("touch offered-marker"));
        request["host_by_host"] = true;
        request["ticket_id"] = Ticket;
        using var response = await Site.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", request);
        await Site.ApproveAsync((long)JsonNode.Parse(await response.Content.ReadAsStringAsync())!["session_id"]!, "completed");

        var offer = await PostUndoAsync("undo/preview", new());

        var choices = offer["not_undone"]!.AsArray().Where(change => change!["selection_id"] is not null).Select(change => $"{change!["name"]}");
        choices.Distinct().ShouldHaveSingleItem().ShouldEndWith("(job-1, job-2)");
        $"{offer["undone"]!.AsArray().ShouldHaveSingleItem()}".ShouldEndWith("(job-1, job-2)");
    }

    private static string[] ListSelectionIds(JsonNode offer) =>
        [.. offer["not_undone"]!.AsArray().Select(change => (string?)change!["selection_id"]).OfType<string>()];
}
