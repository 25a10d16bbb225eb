using System.IO.Compression;
using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Checks each statement of an approval against the traces that the run leaves on three hosts.</summary>
public sealed partial class ShellSystemTests
{
    private const string Fleet = "app-1,app-2,job-1";

    // Logs its call, and fails if the directory of its line is missing.
    private const string InstallMarker = """
        printf '#!/bin/sh\necho "$(date +%%s.%%N) $0 $*" >>"${0%%/*}/log"\n[ $1 = undo ] || [ -d "${0%%/*}/$2" ]\n' >mark; chmod +x mark; touch log
        """;

    // The five seeds of every run have both host orders, a success, failures with and without a pause, and every kind of line.
    public static TheoryData<int> StatementSeeds =>
        [.. Enumerable.Range(1, 80).Where(seed => NightlyRun.IsActive || seed is 1 or 3 or 4 or 7 or 8)];

    [Theory]
    [MemberData(nameof(StatementSeeds))]
    public async Task Statements_OfAGeneratedQueue_ComeTrue(int seed)
    {
        var random = new Random(seed);
        var folder = $"/home/deploy/seed-{seed}";
        await RunOnFleetAsync($"mkdir {folder} && cd {folder} && mkdir 1 2 3 4 && {InstallMarker}");
        var (run, statements) = await RequestQueueAsync(random, folder, isHostByHost: seed % 4 != 0);
        var calls = statements.ListCalls();
        var failed = seed % 3 == 0 ? null : random.GetItems(calls.SkipWhile(call => call.IsRead).Where(CanFail).ToArray(), 1)[0];
        if (failed is not null)
            await _site.Hosts.RunCommandAsync(failed.Host, $"rmdir {folder}/{failed.Step}");
        var changes = calls.Take(failed is null ? calls.Count : calls.IndexOf(failed) + 1).Where(call => !call.IsRead).ToList();
        var (state, kept) = PredictOutcome(statements, failed, changes, isHostByHost: seed % 4 != 0);
        TestContext.Current.TestOutputHelper!.WriteLine($"fails: {failed}");

        await _site.ApproveAsync(run, state);

        if (state == "paused")
            await _site.Client.CancelSessionAsync(run);
        var trace = (await ReadTraceAsync(folder)).ToLookup(entry => entry.Command.Contains("mark undo", StringComparison.Ordinal));
        // A restored file leaves no trace.
        trace[false].ShouldBe(changes.Where(call => CanFail(call) || kept.Contains(call)).Select(call => (call.Host, call.Command)));
        trace[true].ShouldBe(changes.Except(kept).Where(CanFail).Reverse().Select(call => (call.Host, $"{folder}/mark undo {call.Step}")));

        static bool CanFail(ApprovalStatements.Call call) => !call.Command.StartsWith("echo", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Statements_CommandWithEachHostsOutput_AreInTheApprovalAndTheEvidence()
    {
        const string Folder = "/home/deploy/outputs";
        await RunOnFleetAsync($"mkdir {Folder} && cd {Folder} && mkdir release-2 && {InstallMarker}");
        await _site.Hosts.RunCommandAsync("app-2", $"mkdir {Folder}/release-1");
        var run = await _site.StartAsync($$$"""
            title: Remove the oldest release
            hosts: [{{{Fleet}}}]
            steps:
              - {id: oldest, command: [ls, {{{Folder}}}], outputs: [{name: name, pattern: 'release-\d'}]}
              - name: Remove it
                command: [{{{Folder}}}/mark, do, "{{steps.oldest.name}}"]
                rollback: {command: [{{{Folder}}}/mark, undo, "{{steps.oldest.name}}"]}
            """);
        var approval = await ReadApprovalAsync(run);

        await _site.ApproveAsync(run, "completed");

        approval.ToJsonString().ShouldNotContain("steps.oldest");
        (await ReadTraceAsync(Folder)).ShouldBe(new ApprovalStatements(approval).ListCalls().Select(call => (call.Host, call.Command)));
        var path = Path.Combine(_site.Installation.Data.Root, "outputs.zip");
        await _site.RunCliAsync("evidence", "get", $"{run}", "-o", path);
        using var bundle = ZipFile.OpenRead(path);
        // That file has the plan as it was made, before any host had an output.
        var reports = bundle.Entries.Where(entry => entry.Name != "policy.json").Select(entry => new StreamReader(entry.Open()).ReadToEnd()).ToList();
        reports.ShouldContain(text => text.Contains("mark do release-1", StringComparison.Ordinal));
        reports.ShouldAllBe(text => !text.Contains("steps.oldest.name", StringComparison.Ordinal));
    }

    private static (string State, List<ApprovalStatements.Call> Kept) PredictOutcome(
        ApprovalStatements statements, ApprovalStatements.Call? failed, List<ApprovalStatements.Call> changes, bool isHostByHost)
    {
        var failure = failed is null ? null : statements.DescribeFailure(failed);
        var barriers = failure?.Replace("rolls back only to ", "", StringComparison.Ordinal) ?? "";
        return failure switch
        {
            null => ("completed", changes),
            "ends the run and keeps the changes" => ("failed", changes),
            "pauses the run and keeps the changes" => ("paused", changes),
            "rolls back the changes" => ("failed", []),
            _ when failure.Split("rolls back the changes, except those of ") is ["", var named] =>
                ("failed", changes.FindAll(call => statements.Names(named, call))),
            _ when failure.StartsWith("rolls back only to ", StringComparison.Ordinal) => ("paused", changes.FindAll(IsBeforeBarrier)),
            _ => throw new InvalidOperationException($"unknown statement: {failure}"),
        };

        bool IsBeforeBarrier(ApprovalStatements.Call call) =>
            changes.Skip(changes.IndexOf(call)).Any(later => statements.Names(barriers, later) && (!isHostByHost || later.Host == call.Host));
    }

    private static JsonObject GenerateLine(int kind, string folder, int number)
    {
        JsonObject line = kind switch
        {
            0 => new() { ["command"] = $"{folder}/mark do {number}" },
            1 => new() { ["command"] = $"{folder}/mark do {number}", ["rollback"] = $"{folder}/mark undo {number}" },
            2 => new() { ["command"] = $"echo new >{folder}/file-{number}" },
            _ => new() { ["command"] = $"ls {folder}/{number}" },
        };
        line["hosts"] = new JsonArray(Fleet);
        line["shell"] = new JsonObject { ["name"] = "seeded" };
        return line;
    }

    private async Task<(long Run, ApprovalStatements Statements)> RequestQueueAsync(Random random, string folder, bool isHostByHost)
    {
        int[] kinds = [random.Next(2), .. random.GetItems([0, 1, 1, 2, 3], random.Next(1, 4))];
        random.Shuffle(kinds);
        var lines = kinds.Select((kind, index) => GenerateLine(kind, folder, index + 1)).ToList();
        var request = lines[0];
        request["then"] = new JsonArray([.. lines.Skip(1)]);
        request["pause_on_failure"] = random.Next(2) == 0;
        request["host_by_host"] = isHostByHost ? true : null;
        using var response = await _site.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", request);
        var body = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        var run = (long)JsonNode.Parse(body)!["session_id"].ShouldNotBeNull(body);
        var approval = await ReadApprovalAsync(run);
        $"{approval["host_order"]}".StartsWith("Each host", StringComparison.Ordinal).ShouldBe(isHostByHost);
        return (run, new(approval));
    }

    private async Task<JsonNode> ReadApprovalAsync(long run)
    {
        await _site.WaitForAsync(run, "waiting_for_approval");
        var approval = JsonNode.Parse(await _site.RunCliAsync("approvals", $"{run}", "-o", "json"))!["items"]![0]!;
        TestContext.Current.TestOutputHelper!.WriteLine($"{approval["host_order"]}\n{approval["failure_effect"]}");
        return approval;
    }

    /// <summary>Lists the marker's calls and the written files of all hosts by time. The hosts share a clock.</summary>
    private async Task<List<(string Host, string Command)>> ReadTraceAsync(string folder)
    {
        var logs = await RunOnFleetAsync($@"cat {folder}/log; find {folder} -name 'file-*' -printf '%T@ echo new >%p\n'");
        return
        [
            .. from log in Fleet.Split(',').Zip(logs)
               from line in log.Second.Split('\n', StringSplitOptions.RemoveEmptyEntries)
               let parts = line.Split(' ', 2)
               orderby decimal.Parse(parts[0], CultureInfo.InvariantCulture)
               select (log.First, parts[1]),
        ];
    }

    private async Task<string[]> RunOnFleetAsync(string command)
    {
        var results = await Task.WhenAll(Fleet.Split(',').Select(host => _site.Hosts.RunCommandAsync(host, command)));
        results.ShouldAllBe(result => result.ExitCode == 0);
        return [.. results.Select(result => result.Output.Trim())];
    }
}
