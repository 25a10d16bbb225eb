using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>
/// Changes the same files on two hosts several times, and leaves one change out of the undo. The oracle is a plain shell that makes only the
/// changes which the dialog shows as staying.
/// </summary>
internal sealed class PartialUndoTrial(ScenarioTargets targets, int seed)
{
    internal static readonly string[] Callers = ["commands", "queue", "queue by host", "runbook"];

    private const string Setup = @"printf 'a=0\nb=0\nc=0\n' >app.conf; echo first >notes";
    private const string ReadFiles = "grep '' app.conf notes";

    private readonly Random _random = new(BitConverter.ToInt32(SHA256.HashData(BitConverter.GetBytes(seed))));
    private readonly string _site = $"part{seed}x";
    private readonly StringBuilder _transcript = new();
    private readonly List<Change> _changes = [];

    internal string Caller => Callers[seed % Callers.Length];

    /// <summary>What the first undo had to do.</summary>
    internal string Outcome { get; private set; } = "";

    private string Folder => $"/home/deploy/{_site}";

    internal async Task RunAsync()
    {
        try
        {
            await MakeChangesAsync();
            await UndoSomeAsync();
            if (Outcome != "refused")
                await UndoRestAsync();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            Assert.Fail($"seed {seed} ({Caller}): {error}\n{_transcript}");
        }
    }

    private static JsonArray ToArray(IEnumerable<string> items) => new([.. items.Select(item => JsonValue.Create(item))]);

    private string NameHost(string host) => $"{_site}-{host}";

    private async Task MakeChangesAsync()
    {
        foreach (var host in ScenarioTargets.PlainHosts)
        {
            await targets.AddPlainHostAsync(NameHost(host), host);
            await targets.RunOnPlainHostAsync(host, $"mkdir {Folder}; cd {Folder}; {Setup}");
        }

        for (var number = 1; number <= 3; number++)
        {
            var subject = "aabc+++n"[_random.Next(8)];
            var command = subject is '+' or 'n'
                ? $"echo v{number} >>{(subject == 'n' ? "notes" : "app.conf")}"
                : $"sed -i 's/^{subject}=.*/{subject}=v{number}/' app.conf";
            _changes.Add(new($"v{number}", command, subject, number < 3 ? ScenarioTargets.PlainHosts : ScenarioTargets.PlainHosts[..1]));
        }

        foreach (var batch in _changes.Chunk(Caller == "commands" ? 1 : 2))
        {
            var id = Caller == "runbook" && batch.Length > 1 ? await StartRunbookAsync(batch) : await StartCommandsAsync(batch);
            (await ApproveAsync(id)).State.ShouldBe("completed");
        }
    }

    private async Task<long> StartCommandsAsync(Change[] changes)
    {
        var lines = changes.Select(change => new JsonObject
        {
            ["command"] = change.Command,
            ["hosts"] = ToArray(change.Hosts.Select(NameHost)),
            ["cwd"] = Folder,
        }).ToList();
        if (lines.Count > 1)
        {
            lines[0]["then"] = new JsonArray([.. lines.Skip(1)]);
            lines[0]["host_by_host"] = Caller == "queue by host";
        }

        return (long)(await PostAsync("commands", lines[0]))["session_id"]!;
    }

    private async Task<long> StartRunbookAsync(Change[] changes)
    {
        var steps = changes.Select(change => $"{{command: \"{change.Command}\", shell: true, cwd: {Folder}, rollback: auto}}");
        var hosts = string.Join(", ", ScenarioTargets.PlainHosts.Select(NameHost));
        await targets.Client.PutRunbookAsync($"rb-{_site}", $"hosts: [{hosts}]\nsteps: [{string.Join(", ", steps)}]");
        return await targets.Client.StartSessionAsync(_site, $"rb-{_site}", "prod-standard");
    }

    private async Task UndoSomeAsync()
    {
        var all = (await PostAsync("executions/undo/preview", []))["changes"]!.AsArray().Select(row => $"{row!["selection_id"]}").ToList();
        var leftOut = all[_random.Next(1, all.Count)];
        var selection = new JsonObject { ["leave_out"] = ToArray([leftOut]), ["also_undo"] = ToArray(_random.Next(4) > 0 ? all : []) };
        var rows = (await PostAsync("executions/undo/preview", selection))["changes"]!.AsArray().OfType<JsonNode>().ToList();
        var pairs = ScenarioTargets.PlainHosts.SelectMany(host =>
            from older in _changes.Where(change => Goes(change, host))
            from newer in _changes.SkipWhile(change => change != older).Where(change => Stays(change, host))
            where (older.Subject == 'n') == (newer.Subject == 'n')
            select older.Subject == newer.Subject && older.Subject is not ('+' or 'n')).ToList();
        Outcome = pairs.Contains(true) ? "refused" : pairs.Count > 0 ? "merged" : "separate";
        if (!rows.Exists(row => (bool)row["is_selected"]!))
            return;

        var before = await ReadAsync(_ => $"cd {Folder}");
        var undo = await ApproveAsync((long)(await PostAsync("executions/undo", selection))["session_id"]!);
        var after = await ReadAsync(_ => $"cd {Folder}");

        if (Outcome == "refused")
        {
            undo.Claims.ShouldBeEmpty("nobody is asked");
            undo.View.ToJsonString().ShouldContain("app.conf cannot be restored");
            after.ShouldBe(before);
            return;
        }

        undo.State.ShouldBe("completed");
        undo.Changes.ShouldAllBe(step => (int)step["attempt"]! == 1, "the first request is the one that comes true");
        after.ShouldBe(await ReplayAsync(Stays));
        var diff = undo.Claims.Values.SelectMany(claim => claim.Preview.Split('\n')).ToList();
        before.Except(after).Select(line => $"-{line.Split(':')[^1]}").ShouldBeSubsetOf(diff);
        after.Except(before).Select(line => $"+{line.Split(':')[^1]}").ShouldBeSubsetOf(diff);
        diff.ShouldNotContain(line => line.StartsWith("Warning", StringComparison.Ordinal));

        bool Stays(Change change, string host) => change.Hosts.Contains(host) && !Goes(change, host);

        bool Goes(Change change, string host) => rows.Exists(row => (bool)row["is_selected"]!
            && $"{row["name"]}".Contains(change.Mark, StringComparison.Ordinal)
            && row["targets"]!.AsArray().Any(name => $"{name}" == NameHost(host)));
    }

    /// <summary>The saved copies of the change that stayed must not bring back the undone ones.</summary>
    private async Task UndoRestAsync()
    {
        var undo = await ApproveAsync((long)(await PostAsync("executions/undo", []))["session_id"]!);

        undo.State.ShouldBe("completed");
        (await ReadAsync(_ => $"cd {Folder}")).ShouldBe(await ReplayAsync((_, _) => false));
    }

    private Task<List<string>> ReplayAsync(Func<Change, string, bool> isMade) => ReadAsync(host => string.Join(
        "; ", _changes.Where(change => isMade(change, host)).Select(change => change.Command).Prepend($"cd $(mktemp -d); {Setup}")));

    private async Task<List<string>> ReadAsync(Func<string, string> prepare)
    {
        var texts = await Task.WhenAll(ScenarioTargets.PlainHosts.Select(host => targets.RunOnPlainHostAsync(host, $"{prepare(host)}; {ReadFiles}")));
        return [.. ScenarioTargets.PlainHosts.Zip(texts).SelectMany(pair => pair.Second.Trim().Split('\n').Select(line => $"{pair.First}:{line}"))];
    }

    private async Task<ApprovedRun> ApproveAsync(long id)
    {
        var run = new ApprovedRun(targets, _site, id, _transcript);
        await run.ApproveUntilSettledAsync();
        return run;
    }

    private async Task<JsonNode> PostAsync(string path, JsonObject request)
    {
        request["ticket_id"] = _site;
        using var user = targets.Installation.CreateClient();
        using var response = await user.PostAsJsonAsync($"/api/v1/{path}", request);
        var body = await response.Content.ReadAsStringAsync();
        _transcript.AppendLine($"POST {path} {request.ToJsonString()}: {(path.EndsWith("preview", StringComparison.Ordinal) ? body : "")}");
        response.IsSuccessStatusCode.ShouldBeTrue(body);
        return JsonNode.Parse(body)!;
    }

    /// <param name="Mark">A text that only this change has.</param>
    /// <param name="Subject">The key that it sets, <c>+</c> for a new line in the same file, or <c>n</c> for one in another file.</param>
    private sealed record Change(string Mark, string Command, char Subject, string[] Hosts);
}
