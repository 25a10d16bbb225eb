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
/// <param name="usable">Looks up used runbooks.</param>
/// <param name="report">Receives the field path and message of each problem.</param>
internal sealed class RunbookComposer(Runbook outer, IUsableRunbooks usable, ReportProblem report)
{
    /// <summary>The maximum nesting depth of runbooks that use other runbooks.</summary>
    public const int Deepest = 5;

    private const int MaxName = 200;

    private readonly List<InputDeclaration> _arguments = [];
    private readonly List<EnvironmentValue> _values = [.. outer.Values];
    private readonly List<RunbookUse> _uses = [];
    private readonly List<string> _prefixes = [];
    private readonly GivenBack _back = new(report);

    /// <summary>Maps a step's path in the expanded runbook to its path in the source, and to its name if it came from a used runbook.</summary>
    private readonly Dictionary<string, (string Path, string? Used)> _sources = new(StringComparer.Ordinal);
    private WorkerRequirements _needs = outer.WorkerRequirements;
    private int _number;
    private int _characters;
    private int _steps = outer.Numbered().Count(s => s.Step.Use is null);

    public Runbook Compose()
    {
        var composed = outer with
        {
            Prechecks = Steps("prechecks", outer.Prechecks),
            Steps = Steps("steps", outer.Steps),
            Postchecks = Steps("postchecks", outer.Postchecks),
        };
        return composed with
        {
            Arguments = [.. _arguments],
            Values = [.. _values],
            Uses = [.. _uses],
            WorkerRequirements = _needs,
            Outputs = [.. outer.Outputs.Select(o => o with { Value = _back.Resolve("outputs." + o.Name, o.Value) })],
        };
    }

    /// <summary>Maps a problem in the expanded runbook to a field path and message for the author's source.</summary>
    public (string Path, string Message) Locate(RunbookProblem problem)
    {
        var end = problem.Path.IndexOf(']', StringComparison.Ordinal) + 1;
        if (!_sources.TryGetValue(problem.Path[..end], out var source))
            return ("steps", $"After including the steps of other runbooks: {problem.Message}");
        return source.Used is { } step
            ? (source.Path + ".use", $"The step {ShapeChecker.Shown(step)} cannot be included: {problem.Message}")
            : (source.Path + problem.Path[end..], problem.Message);
    }

    /// <summary>Returns the source path of the step at this path in the expanded runbook, or null if the path is unknown.</summary>
    public string? Written(string place) => _sources.TryGetValue(place, out var source) ? source.Path : null;

    private ImmutableArray<RunbookStep> Steps(string phase, ImmutableArray<RunbookStep> written)
    {
        var steps = ImmutableArray.CreateBuilder<RunbookStep>(written.Length);
        for (var i = 0; i < written.Length; i++)
        {
            var path = written[i].Path ?? $"{phase}[{i}]";
            var step = _back.Resolve(path, written[i]);
            IEnumerable<RunbookStep> place = step is { Use: { } use } ? Used(path, phase == "steps", step, use) : [step];
            foreach (var taken in place)
            {
                _sources[$"{phase}[{steps.Count}]"] = (path, step.Use is null ? null : taken.Name);
                steps.Add(taken);
            }
        }

        return steps.ToImmutable();
    }

    private IEnumerable<RunbookStep> Used(string path, bool isWork, RunbookStep user, StepUse use)
    {
        string? problem = null;
        if (use.RunbookId == outer.RunbookId || usable.Find(use.RunbookId, out problem) is not { } found)
        {
            report(path + ".use", use.RunbookId == outer.RunbookId ? Itself(use.RunbookId) : problem ?? Unknown(use.RunbookId));
            return [];
        }

        var used = found.Runbook;
        _steps += used.Numbered().Count();
        _characters += used.Numbered().Sum(s => s.Step.Command.Argv.Sum(a => a.Length));
        if (Loop(used) is { } loop)
            report(path + ".use", loop);
        else if (outer.Environments.Except(used.Environments).ToList() is { Count: > 0 } missing)
            report(path + ".use", $"{used.RunbookId} is not allowed to run in {string.Join(" or ", missing.Select(e => e.WireName()))}. Restrict "
                + "this runbook's environments to match.");
        else if (_steps > RunbookShapes.MaxSteps)
            report(path + ".use", $"Including {used.RunbookId} would exceed the limit of {RunbookShapes.MaxSteps} steps per runbook.");
        else if (_characters > RunbookLoader.MaxBytes)
            report(path + ".use", $"Including {used.RunbookId} makes the runbook too large. The maximum is {RunbookLoader.MaxBytes} bytes.");
        else
            return Take(path, isWork, user, use, found);
        return [];
    }

    private IEnumerable<RunbookStep> Take(string path, bool isWork, RunbookStep user, StepUse use, UsableRunbook found)
    {
        var used = found.Runbook;
        Join(path, used);
        var indirect = used.Uses.Select(u => u with { Through = u.Through.Insert(0, used.RunbookId) });
        foreach (var taken in indirect.Prepend(new(used.RunbookId, found.Version, [])))
        {
            if (!_uses.Exists(u => u.RunbookId == taken.RunbookId && u.Through.SequenceEqual(taken.Through)))
                _uses.Add(taken);
        }

        var prefix = Prefix(user.StepId);
        var inputs = new UsedInputs(outer, used, prefix, (field, message, code) => report($"{path}.{field}", message, code));
        inputs.Bind(use);
        foreach (var (_, step) in used.Numbered())
            inputs.CheckReach(step);
        if (user.StepId is { } id)
            _back.Add(id, used, prefix);
        _arguments.AddRange(inputs.Arguments);
        _values.AddRange(used.Values.Select(v => v with { Name = prefix + v.Name }));
        var texts = new UsedTexts(inputs, prefix);
        return
        [
            .. used.Numbered().Select(s =>
                Step(user, s.Step, texts, prefix) with { IsCheck = isWork && (s.Phase != StepPhase.Main || s.Step.IsCheck) }
            ),
        ];
    }

    private static RunbookStep Step(RunbookStep user, RunbookStep step, UsedTexts texts, string prefix)
    {
        var taken = step with
        {
            Name = Name(user.Name, texts.Fill(step.Name)),
            Command = texts.Rename(step.Command),
            Rollback = step.Rollback is { } rollback ? rollback with { Command = texts.Rename(rollback.Command) } : null,
            Preview = step.Preview is { } preview ? preview with { Command = texts.Rename(preview.Command) } : null,
            StepId = step.StepId is { } id ? prefix + id : null,
            Wave = step.Wave is { } wave ? wave with { Key = prefix + wave.Key, Hosts = texts.Fill(wave.Hosts) } : null,
            When = (user.When, step.When is { } own ? texts.Rename(own) : null) switch
            {
                ({ } outerWhen, { } inner) => $"({outerWhen}) && ({inner})",
                var (outerWhen, inner) => outerWhen ?? inner,
            },
        };
        foreach (var field in StepFields.WithInputs.Where(f => !f.Get(step).IsEmpty))
            field.Set(taken, texts.Fill(field.Get(step)));
        return taken;
    }

    /// <summary>
    /// Joins the names of the <c>use</c> step and the inlined step. Truncates the result to the maximum length without splitting a
    /// template.
    /// </summary>
    private static string Name(string user, string step)
    {
        var name = $"{user}: {step}";
        if (name.Length <= MaxName)
            return name;
        var end = char.IsHighSurrogate(name[MaxName - 2]) ? MaxName - 2 : MaxName - 1;
        var open = name.LastIndexOf("{{", end - 1, StringComparison.Ordinal);
        if (open > 0 && name.IndexOf("}}", open, StringComparison.Ordinal) is var close && (close < 0 || close + 2 > end))
            end = open;
        return name[..end] + "\u2026";
    }

    /// <summary>
    /// Reserves a unique prefix for the names of a used runbook. Prefers the ID of the <c>use</c> step, which users recognize, and falls
    /// back to a number.
    /// </summary>
    private string Prefix(string? id)
    {
        var prefix = id + "_";
        if (id is null || !IsFree(prefix))
        {
            do
                prefix = string.Create(CultureInfo.InvariantCulture, $"use{++_number}_");
            while (!IsFree(prefix));
        }

        _prefixes.Add(prefix);
        return prefix;
    }

    private bool IsFree(string prefix) =>
        !outer.Inputs.Any(i => i.Name.StartsWith(prefix, StringComparison.Ordinal))
        && !outer.Numbered().Any(s => s.Step.StepId?.StartsWith(prefix, StringComparison.Ordinal) == true)
        && !_prefixes.Exists(p => p.StartsWith(prefix, StringComparison.Ordinal) || prefix.StartsWith(p, StringComparison.Ordinal));

    private void Join(string path, Runbook used)
    {
        var (ours, theirs) = (_needs, used.WorkerRequirements);
        if (ours.NetworkSegment != "any" && theirs.NetworkSegment != "any" && ours.NetworkSegment != theirs.NetworkSegment)
            report(
                path + ".use",
                $"{used.RunbookId} requires a worker in the network segment {theirs.NetworkSegment}, but this runbook requires {ours.NetworkSegment}."
            );
        _needs = new WorkerRequirements
        {
            Capabilities = [.. ours.Capabilities.Union(theirs.Capabilities, StringComparer.Ordinal).Order(StringComparer.Ordinal)],
            NetworkSegment = ours.NetworkSegment == "any" ? theirs.NetworkSegment : ours.NetworkSegment,
            MaxLatencyMs = new[] { ours.MaxLatencyMs, theirs.MaxLatencyMs }.Min(),
        };
    }

    /// <summary>Returns an error message if using this runbook creates a cycle or nests too deeply; otherwise null.</summary>
    private string? Loop(Runbook used)
    {
        if (used.Uses.FirstOrDefault(u => u.RunbookId == outer.RunbookId) is { } back)
            return Itself([used.RunbookId, .. back.Through, back.RunbookId]);
        return used.Uses.FirstOrDefault(u => u.Through.Length + 2 > Deepest) is { } deep
            ? $"Runbooks can be nested at most {Deepest} levels deep: {Way([used.RunbookId, .. deep.Through, deep.RunbookId])}." : null;
    }

    private string Itself(params string[] way) => $"A runbook cannot use itself: {Way(way)}.";

    private string Way(IEnumerable<string> way) => string.Join(" -> ", way.Prepend(outer.RunbookId));

    private string Unknown(string id)
    {
        var near = NearMiss.Find(id, usable.Ids.Select(i => i.Replace('-', '_')));
        var meant = near is null ? null : usable.Ids.FirstOrDefault(i => i.Replace('-', '_') == near);
        return $"Unknown runbook {id}{usable.Places}." + (meant is null ? "" : $" Did you mean {meant}?");
    }
}
