using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Uses;

/// <summary>
/// Expands each <c>use</c> step into the steps of the runbook that it names. The expanded runbook is what gets stored, hashed, planned and
/// approved, so later changes to a used runbook do not affect it.
/// </summary>
/// <param name="outer">The runbook as its author wrote it.</param>
/// <param name="usableRunbooks">Looks up used runbooks.</param>
/// <param name="report">Receives the field path and message of each problem.</param>
internal sealed class RunbookComposer(Runbook outer, IUsedRunbookResolver usableRunbooks, RunbookProblemReporter report)
{
    /// <summary>The maximum nesting depth of runbooks that use other runbooks.</summary>
    public const int MaxNestingDepth = 5;

    private const int MaxNameLength = 200;

    private readonly List<InputDeclaration> _arguments = [];
    private readonly List<EnvironmentValue> _values = [.. outer.Values];
    private readonly List<RunbookUse> _uses = [];
    private readonly List<string> _prefixes = [];
    private readonly UsedRunbookOutputResolver _usedOutputs = new(report);

    /// <summary>Maps a step's path in the expanded runbook to its path in the source, and to its name if it came from a used runbook.</summary>
    private readonly Dictionary<string, (string Path, string? Used)> _sources = new(StringComparer.Ordinal);
    private WorkerRequirements _workerRequirements = outer.WorkerRequirements;
    private bool _namesCriticalProfile = outer.NamesCriticalProfile;
    private int _lastPrefixNumber;
    private int _commandLength;
    private int _stepCount = outer.EnumerateAllSteps().Count(s => s.Step.Use is null);

    public Runbook Compose()
    {
        var composed = outer with
        {
            Prechecks = ExpandPhase("prechecks", outer.Prechecks),
            Steps = ExpandPhase("steps", outer.Steps),
            Postchecks = ExpandPhase("postchecks", outer.Postchecks),
        };
        return composed with
        {
            Inputs = [.. outer.Inputs.Select(input => SecretInputDetector.InheritSecrecy(input, _arguments))],
            Arguments = [.. _arguments],
            Values = [.. _values],
            Uses = [.. _uses],
            WorkerRequirements = _workerRequirements,
            NamesCriticalProfile = _namesCriticalProfile,
            Outputs = [.. outer.Outputs.Select(o => o with { Value = _usedOutputs.ResolveText("outputs." + o.Name, o.Value) })],
        };
    }

    /// <summary>Maps a problem in the expanded runbook to a field path and message for the author's source.</summary>
    public (string Path, string Message) MapProblemToSource(RunbookProblem problem)
    {
        var end = problem.Path.IndexOf(']', StringComparison.Ordinal) + 1;
        if (!_sources.TryGetValue(problem.Path[..end], out var source))
            return ("steps", $"The runbook is invalid once the steps of other runbooks are included: {problem.Message}");
        return source.Used is { } step
            ? (source.Path + ".use", $"The step {ShapeValidator.QuoteForMessage(step)} cannot be included: {problem.Message}")
            : (source.Path + problem.Path[end..], problem.Message);
    }

    /// <summary>Returns the source path of the step at this path in the expanded runbook, or null if the path is unknown.</summary>
    public string? FindSourcePath(string expandedPath) => _sources.TryGetValue(expandedPath, out var source) ? source.Path : null;

    private ImmutableArray<RunbookStep> ExpandPhase(string phase, ImmutableArray<RunbookStep> sourceSteps)
    {
        var steps = ImmutableArray.CreateBuilder<RunbookStep>(sourceSteps.Length);
        for (var i = 0; i < sourceSteps.Length; i++)
        {
            var path = sourceSteps[i].SourcePath ?? $"{phase}[{i}]";
            var step = _usedOutputs.ResolveStep(path, sourceSteps[i]);
            IEnumerable<RunbookStep> expandedSteps = step is { Use: { } use } ? ExpandUseStep(path, phase == "steps", step, use) : [step];
            foreach (var expandedStep in expandedSteps)
            {
                _sources[$"{phase}[{steps.Count}]"] = (path, step.Use is null ? null : expandedStep.Name);
                steps.Add(expandedStep);
            }
        }

        return steps.ToImmutable();
    }

    private IEnumerable<RunbookStep> ExpandUseStep(string path, bool isMainPhase, RunbookStep useStep, UseStepDeclaration use)
    {
        string? problem = null;
        if (use.RunbookId == outer.RunbookId || usableRunbooks.FindLatestVersion(use.RunbookId, out problem) is not { } found)
        {
            report(path + ".use", use.RunbookId == outer.RunbookId
                ? FormatCycleError(use.RunbookId)
                : problem ?? FormatUnknownRunbookError(use.RunbookId));
            return [];
        }

        var used = found.Runbook;
        _stepCount += used.EnumerateAllSteps().Count();
        _commandLength += used.EnumerateAllSteps().Sum(s => s.Step.Command.Argv.Sum(a => a.Length));
        if (FindNestingProblem(used) is { } nestingProblem)
            report(path + ".use", nestingProblem);
        else if (outer.Environments.Except(used.Environments).ToList() is { Count: > 0 } missing)
            report(path + ".use", $"{used.RunbookId} is not allowed to run in {string.Join(" or ", missing.Select(e => e.ToWireName()))}. Restrict "
                + "this runbook's environments to match.");
        else if (_stepCount > RunbookSchemaDefinition.MaxSteps)
            report(path + ".use", $"Including {used.RunbookId} would exceed the limit of {RunbookSchemaDefinition.MaxSteps} steps per runbook.");
        else if (_commandLength > RunbookLoader.MaxBytes)
            report(path + ".use", $"Including {used.RunbookId} makes the runbook too large. The maximum is {RunbookLoader.MaxBytes} bytes.");
        else
            return InlineUsedRunbook(path, isMainPhase, useStep, use, found);
        return [];
    }

    private IEnumerable<RunbookStep> InlineUsedRunbook(
        string path, bool isMainPhase, RunbookStep useStep, UseStepDeclaration use, VersionedRunbook found)
    {
        var used = found.Runbook;
        MergeWorkerRequirements(path, used);
        _namesCriticalProfile |= used.NamesCriticalProfile;
        var indirect = used.Uses.Select(u => u with { Through = u.Through.Insert(0, used.RunbookId) });
        foreach (var runbookUse in indirect.Prepend(new(used.RunbookId, found.Version, [])))
        {
            if (!_uses.Exists(u => u.RunbookId == runbookUse.RunbookId && u.Through.SequenceEqual(runbookUse.Through)))
                _uses.Add(runbookUse);
        }

        var prefix = ReservePrefix(useStep.StepId);
        var inputs = new UsedRunbookInputBinder(outer, used, prefix, (field, message, code) => report($"{path}.{field}", message, code));
        inputs.BindInputs(use);
        foreach (var (_, step) in used.EnumerateAllSteps())
            inputs.ValidateTargetsKnownAtStart(step);
        if (useStep.StepId is { } id)
            _usedOutputs.RegisterOutputs(id, used, prefix);
        _arguments.AddRange(inputs.Arguments);
        _values.AddRange(used.Values.Select(v => v with { Name = prefix + v.Name }));
        var rewriter = new UsedRunbookTextRewriter(inputs, prefix);
        return
        [
            .. used.EnumerateAllSteps().Select(s =>
                CreateInlinedStep(useStep, s.Step, rewriter, prefix) with { IsCheck = isMainPhase && (s.Phase != StepPhase.Main || s.Step.IsCheck) }
            ),
        ];
    }

    private static RunbookStep CreateInlinedStep(RunbookStep useStep, RunbookStep step, UsedRunbookTextRewriter rewriter, string prefix)
    {
        var inlined = step with
        {
            Name = BuildStepName(useStep.Name, rewriter.RewriteText(step.Name)),
            Command = rewriter.RewriteCommand(step.Command),
            Rollback = step.Rollback is { } rollback ? rollback with { Command = rewriter.RewriteCommand(rollback.Command) } : null,
            Preview = step.Preview is { } preview ? preview with { Command = rewriter.RewriteCommand(preview.Command) } : null,
            StepId = step.StepId is { } id ? prefix + id : null,
            Terminal = step.Terminal is { } terminal ? prefix + terminal : null,
            LoopKey = step.LoopKey is { } loop ? prefix + loop : null,
            Wave = step.Wave is { } wave ? wave with { Key = prefix + wave.Key, Hosts = rewriter.RewriteTexts(wave.Hosts) } : null,
            When = (useStep.When, step.When is { } condition ? rewriter.RewriteCondition(condition) : null) switch
            {
                ({ } outerWhen, { } inner) => $"({outerWhen}) && ({inner})",
                var (outerWhen, inner) => outerWhen ?? inner,
            },
        };
        foreach (var field in StepFieldDefinitions.TemplatedFields.Where(f => !f.GetValues(step).IsEmpty))
            field.SetValues(inlined, rewriter.RewriteTexts(field.GetValues(step)));
        return inlined;
    }

    /// <summary>
    /// Joins the names of the <c>use</c> step and the inlined step. Truncates the result to the maximum length without splitting a
    /// template.
    /// </summary>
    private static string BuildStepName(string useStepName, string stepName)
    {
        var name = $"{useStepName}: {stepName}";
        if (name.Length <= MaxNameLength)
            return name;
        var end = char.IsHighSurrogate(name[MaxNameLength - 2]) ? MaxNameLength - 2 : MaxNameLength - 1;
        var open = name.LastIndexOf("{{", end - 1, StringComparison.Ordinal);
        if (open > 0 && name.IndexOf("}}", open, StringComparison.Ordinal) is var close && (close < 0 || close + 2 > end))
            end = open;
        return name[..end] + "\u2026";
    }

    /// <summary>
    /// Reserves a unique prefix for the names of a used runbook. Prefers the ID of the <c>use</c> step, which users recognize, and falls
    /// back to a number.
    /// </summary>
    private string ReservePrefix(string? id)
    {
        var prefix = id + "_";
        if (id is null || !IsPrefixAvailable(prefix))
        {
            do
                prefix = string.Create(CultureInfo.InvariantCulture, $"use{++_lastPrefixNumber}_");
            while (!IsPrefixAvailable(prefix));
        }

        _prefixes.Add(prefix);
        return prefix;
    }

    private bool IsPrefixAvailable(string prefix) =>
        !outer.Inputs.Any(i => i.Name.StartsWith(prefix, StringComparison.Ordinal))
        && !outer.EnumerateAllSteps().Any(s => s.Step.StepId?.StartsWith(prefix, StringComparison.Ordinal) == true)
        && !_prefixes.Exists(p => p.StartsWith(prefix, StringComparison.Ordinal) || prefix.StartsWith(p, StringComparison.Ordinal));

    private void MergeWorkerRequirements(string path, Runbook used)
    {
        var (ours, theirs) = (_workerRequirements, used.WorkerRequirements);
        if (ours.NetworkSegment != "any" && theirs.NetworkSegment != "any" && ours.NetworkSegment != theirs.NetworkSegment)
            report(
                path + ".use",
                $"{used.RunbookId} requires a worker in the network segment {theirs.NetworkSegment}, but this runbook requires {ours.NetworkSegment}."
            );
        _workerRequirements = new WorkerRequirements
        {
            Capabilities = [.. ours.Capabilities.Union(theirs.Capabilities, StringComparer.Ordinal).Order(StringComparer.Ordinal)],
            NetworkSegment = ours.NetworkSegment == "any" ? theirs.NetworkSegment : ours.NetworkSegment,
            MaxLatencyMs = new[] { ours.MaxLatencyMs, theirs.MaxLatencyMs }.Min(),
        };
    }

    /// <summary>Returns an error message if using this runbook creates a cycle or nests too deeply; otherwise null.</summary>
    private string? FindNestingProblem(Runbook used)
    {
        if (used.Uses.FirstOrDefault(u => u.RunbookId == outer.RunbookId) is { } cyclicUse)
            return FormatCycleError([used.RunbookId, .. cyclicUse.Through, cyclicUse.RunbookId]);
        return used.Uses.FirstOrDefault(u => u.Through.Length + 2 > MaxNestingDepth) is { } tooDeepUse
            ? $"Runbooks can be nested at most {MaxNestingDepth} levels deep: {FormatUseChain([used.RunbookId, .. tooDeepUse.Through, tooDeepUse.RunbookId])}." : null;
    }

    private string FormatCycleError(params string[] chain) => $"A runbook cannot include itself: {FormatUseChain(chain)}.";

    private string FormatUseChain(IEnumerable<string> chain) => string.Join(" -> ", chain.Prepend(outer.RunbookId));

    private string FormatUnknownRunbookError(string id)
    {
        var nearMiss = SpellingSuggester.FindClosestMatch(id, usableRunbooks.Ids.Select(i => i.Replace('-', '_')));
        var suggestion = nearMiss is null ? null : usableRunbooks.Ids.FirstOrDefault(i => i.Replace('-', '_') == nearMiss);
        return $"Unknown runbook {id}{usableRunbooks.SearchedLocations}." + (suggestion is null ? "" : $" Did you mean {suggestion}?");
    }
}
