using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>Requests, approves and undoes one scenario, and compares what its approvals said with snapshots.</summary>
internal sealed class ScenarioTrial(ScenarioTargets targets, int seed)
{
    private readonly string _site = $"site{seed}a";
    private readonly string _twinSite = $"site{seed}b";
    private readonly StringBuilder _transcript = new();
    private ApprovedRun _run = null!;
    private Snapshot _before = null!;
    private List<Property> _earlyWrites = [];
    private TwinRun? _twin;

    /// <summary>The claims of the steps that have started.</summary>
    private List<StepClaims> _steps = [];

    internal int Seed => seed;

    internal Scenario Scenario { get; } = Scenario.Generate(seed);

    /// <summary>The comparisons that were made.</summary>
    internal List<string> Checks { get; } = [];

    internal List<string> Violations { get; } = [];

    internal string Transcript => _transcript.ToString();

    internal async Task RunAsync()
    {
        _transcript.AppendLine($"setup:\n{string.Join('\n', Scenario.Setup)}");
        _transcript.AppendLine($"during the approval: {Scenario.EarlyWrite}\nbefore the undo: {Scenario.LateWrite}");
        try
        {
            await Scenario.CreateAsync(targets, _site);
            await CompareAsync();
            await Scenario.StopAsync(targets, _site);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            Violations.Add($"the trial did not finish: {error}");
        }
    }

    private async Task CompareAsync()
    {
        _before = await ReadStateAsync(_site);
        if (await SubmitAsync() is not { } run)
        {
            Scenario.LineFields["rollback"].ShouldNotBeNull("only a request that requires a rollback may be refused");
            Checks.Add("refusal");
            return;
        }

        _run = run;
        await _run.WaitForRequestAsync();
        Report("before any approval", Compare(await ReadStateAsync(_site), _before.Values.Keys, property => [_before[property]]));
        await _run.ApproveUntilSettledAsync(WriteEarlyAsync);
        if (_run.Claims.Count == 0)
        {
            Checks.Add("refusal");
            await CancelIfPausedAsync(_run);
            return;
        }

        var after = await ReadStateAsync(_site);
        var started = _run.Changes.TakeWhile(step => step["outcome"] is not null || $"{step["state"]}" == "failed");
        _steps = [.. started.Select(step => _run.Claims[(int)step["step_number"]!])];
        await (_run.State == "completed" ? CheckPreviewsAsync(after) : CheckFailureAsync(after));
        await CancelIfPausedAsync(_run);
        if (after.ListDifferences(_before).Count > 0 && !_steps.TrueForAll(step => step.HasNoUndo))
            await CheckUndoAsync(after);
    }

    private async Task CheckPreviewsAsync(Snapshot after)
    {
        var prediction = new Prediction(_before, after);
        var isUnknown = _steps.ConvertAll(step => step.IsUnknown(hasOtherWriter: Scenario.EarlyWrite is not null));
        foreach (var step in _steps.Where((_, index) => !isUnknown[index]))
            Scenario.ReadPreview(step, prediction);
        var violations = prediction.ListViolations([]);
        if (violations.Count > 0 && isUnknown.Contains(true))
        {
            var twin = await GetTwinAsync();
            violations = prediction.ListViolations(Enumerable.Range(0, _steps.Count).Where(index => isUnknown[index]).SelectMany(twin.ListChanges));
        }

        Checks.Add(isUnknown.Contains(false) ? "preview" : "unknown preview");
        Report("the preview", violations);
    }

    private async Task CheckFailureAsync(Snapshot after)
    {
        var failed = _run.View["steps"]!.AsArray().Last(step => $"{step!["outcome"]}" is not ("" or "succeeded"))!;
        var position = _run.Changes.Count(step => (int)step["step_number"]! < (int)failed["step_number"]!);
        var text = (_run.Claims.GetValueOrDefault((int)failed["step_number"]!) ?? _steps[^1]).FailureEffect;
        var statement = new FailureStatement(text, position, _run.Changes.Count);
        var fates = statement.ListFates(_steps);
        var hasChanges = after.ListDifferences(_before).Count > 0;
        var isException = hasChanges && Scenario.IsKeptByException(text, position == _run.Changes.Count - 1, _before, after);
        if (isException)
            fates = fates.ConvertAll(_ => Fate.Stays);

        Checks.Add("failure");
        var subject = $"a failure {statement.Action}";
        // On a host, an outdated preview ends even a run that pauses at failed commands.
        var isOutdated = $"{failed["reason"]}" == "digest_mismatch";
        if (_run.State != statement.State && !isException && !isOutdated)
            Report(subject, [$"the run is {_run.State}"]);
        var expected = await ExpectAsync(fates);
        Report(subject, Compare(after, _before.Values.Keys, expected));
    }

    private async Task CheckUndoAsync(Snapshot after)
    {
        var written = await WriteAsync(Scenario.LateWrite) ?? after;
        var lateWrites = written.ListDifferences(after);
        var changed = after.ListDifferences(_before).Select(property => property.Subject).ToHashSet(StringComparer.Ordinal);
        var conflicts = lateWrites.Select(property => property.Subject).Where(changed.Contains).ToHashSet(StringComparer.Ordinal);
        var undo = await UndoAsync();
        var undone = await ReadStateAsync(_site);

        Checks.Add(conflicts.Count > 0 ? "undo with a conflict" : "undo");
        var warnings = undo?.Claims.Values.SelectMany(step => step.ListWarnings());
        Report("another writer's change survives an undo that does not warn of it",
            from property in lateWrites
            let added = Snapshot.SplitLines(written[property]).Except(Snapshot.SplitLines(after[property]), StringComparer.Ordinal)
            where !property.IsDerived && added.Except(Snapshot.SplitLines(undone[property]), StringComparer.Ordinal).Any()
            let name = property.Subject.Split(' ')[0].Split('/')[^1]
            where !conflicts.Contains(property.Subject) || warnings?.Any(line => line.Contains(name, StringComparison.Ordinal)) != true
            select $"{property} was {Snapshot.Format(written[property])}, and is {Snapshot.Format(undone[property])}");
        if (conflicts.Count > 0 && undo?.State != "completed")
            return;

        if (_steps.TrueForAll(step => step.CanBeUndone) && undo?.State != "completed")
            Report("can be undone", [$"the undo is {undo?.State ?? "refused"}"]);
        var expected = await ExpectAsync(_steps.ConvertAll(step => step.CanBeUndone ? Fate.Reverted : step.HasNoUndo ? Fate.Stays : Fate.Either));
        var others = lateWrites.ConvertAll(property => property.Subject);
        Report("can be undone", Compare(undone, _before.Values.Keys, property => others.Contains(property.Subject) ? null : expected(property)));
    }

    /// <summary>Returns the values that each property may have if the steps meet these fates.</summary>
    private async Task<Func<Property, List<string?>?>> ExpectAsync(List<Fate> fates)
    {
        fates = [.. fates.Zip(_steps, (fate, step) => fate == Fate.Reverted && step.HasLastingEffects ? Fate.Either : fate)];
        if (fates.TrueForAll(fate => fate == Fate.Reverted))
            return property => [_before[property]];
        // Cavra may stop the failed step earlier than the plain tool does.
        if (fates[^1] == Fate.Stays && $"{_run.Changes[fates.Count - 1]["outcome"]}" != "succeeded")
            fates = [.. fates.SkipLast(1), Fate.Either];
        var twin = await GetTwinAsync();
        // Unlike the plain tool, a step may leave alone what appeared after its preview.
        return property => _earlyWrites.Contains(property) && twin.ListExpectedValues(property, fates) is { } values
            ? [.. values, _before[property]]
            : twin.ListExpectedValues(property, fates);
    }

    private IEnumerable<string> Compare(Snapshot actual, IEnumerable<Property> known, Func<Property, List<string?>?> listExpected) =>
        from property in actual.Values.Keys.Union(known).Union(_twin?.Last.Values.Keys ?? [])
        where property.Name != Property.Instance
        let expected = listExpected(property)
        where expected?.Contains(actual[property]) == false
        select $"{property} should be {string.Join(" or ", expected.Select(Snapshot.Format))}, but is {Snapshot.Format(actual[property])}";

    private void Report(string claim, IEnumerable<string> violations) => Violations.AddRange(violations.Select(violation => $"{claim}: {violation}"));

    private async Task<TwinRun> GetTwinAsync()
    {
        if (_twin is not null)
            return _twin;
        await Scenario.CreateAsync(targets, _twinSite);
        if (Scenario.EarlyWrite is { } write)
            await IgnoreFailureAsync(Scenario.RunAsync(targets, _twinSite, write));
        List<Snapshot> states = [await ReadStateAsync(_twinSite)];
        states[0].ListDifferences(_before).ShouldBeEmpty("the twin starts in another state");
        // The first step can join several lines into one transaction. Each later line is a step of its own.
        var joinedCount = Scenario.Lines.Count - _run.Changes.Count + 1;
        var steps = Scenario.Lines.Skip(joinedCount).Chunk(1).Prepend([.. Scenario.Lines.Take(joinedCount)]);
        foreach (var lines in steps.Take(_steps.Count))
        {
            await IgnoreFailureAsync(Scenario.RunStepAsync(targets, _twinSite, lines));
            states.Add(await ReadStateAsync(_twinSite));
        }

        await Scenario.StopAsync(targets, _twinSite);
        return _twin = new(states);
    }

    private async Task WriteEarlyAsync()
    {
        var written = await WriteAsync(Scenario.EarlyWrite) ?? _before;
        _earlyWrites = written.ListDifferences(_before);
        _before = written;
    }

    /// <summary>Acts as another writer, whose command may fail. Returns the new state, or null without a script.</summary>
    private async Task<Snapshot?> WriteAsync(string? script)
    {
        if (script is null)
            return null;
        await IgnoreFailureAsync(Scenario.RunAsync(targets, _site, script));
        return await ReadStateAsync(_site);
    }

    private async Task IgnoreFailureAsync(Task plainTool)
    {
        try
        {
            await plainTool;
        }
        catch (InvalidOperationException error)
        {
            _transcript.AppendLine($"without Cavra: {error.Message.Split(" failed: ", 2)[^1].Trim()}");
        }
    }

    private async Task<Snapshot> ReadStateAsync(string site) =>
        Snapshot.Parse((await Scenario.ReadStateAsync(targets, site)).Replace(site, Scenario.Site, StringComparison.Ordinal));

    private async Task<ApprovedRun?> SubmitAsync()
    {
        var target = await Scenario.RegisterAsync(targets, _site);
        var lines = Scenario.Lines.ConvertAll(line =>
            Merge(new JsonObject { ["command"] = line.Replace(Scenario.Site, _site, StringComparison.Ordinal) }, target, Scenario.LineFields));
        var request = Merge(lines[0], Scenario.RequestFields);
        request["ticket_id"] = _site;
        request["then"] = lines.Count > 1 ? new JsonArray([.. lines.Skip(1)]) : null;
        return await StartAsync("commands", request);

        static JsonObject Merge(params JsonObject[] parts) =>
            new(parts.SelectMany(part => part).Select(field => KeyValuePair.Create(field.Key, field.Value?.DeepClone())));
    }

    /// <summary>Undoes the run as <c>cavra run undo</c> or the prompt's <c>:undo</c> does. Returns null if Cavra refuses.</summary>
    private async Task<ApprovedRun?> UndoAsync()
    {
        var undo = Scenario.LineFields["shell"] is null
            ? await StartAsync($"executions/{_run.Id}/undo", [])
            : await StartAsync("executions/undo", new() { ["ticket_id"] = _site, ["session_ids"] = new JsonArray(_run.Id) });
        if (undo is null)
            return null;
        await undo.ApproveUntilSettledAsync();
        await CancelIfPausedAsync(undo);
        return undo;
    }

    private async Task<ApprovedRun?> StartAsync(string path, JsonObject request)
    {
        using var user = targets.Installation.CreateClient();
        user.DefaultRequestHeaders.Add("Prefer", "attended, inline-previews");
        using var response = await user.PostAsJsonAsync($"/api/v1/{path}", request);
        var body = await response.Content.ReadAsStringAsync();
        _transcript.AppendLine($"POST {path} {request.ToJsonString()}: {(response.IsSuccessStatusCode ? "accepted" : body)}");
        return response.IsSuccessStatusCode ? new(targets, _site, (long)JsonNode.Parse(body)!["session_id"]!, _transcript) : null;
    }

    private Task CancelIfPausedAsync(ApprovedRun run) => run.State == "paused" ? CancelAsync(run.Id) : Task.CompletedTask;

    private async Task CancelAsync(long run)
    {
        await targets.Client.CancelSessionAsync(run);
        await targets.Client.WaitForEndAsync(run);
    }
}
