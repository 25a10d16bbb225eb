using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Derives the real state of a shell from what its lines have reported, and holds each line to its approved state (ADR 48).</summary>
internal static class PromptStateFold
{
    /// <summary>Hands the state to the later lines that receive any. A shell's first line keeps the state with which the run began.</summary>
    public static Session BindLaterLines(Session session, PlannedStep ended)
    {
        var steps = session.Plan.Steps;
        foreach (var later in steps.Skip(ended.Number).Where(step => step.Terminal?.Scope == ended.Terminal!.Scope))
        {
            if (later.Terminal!.Line is { ReceivesState: false, ReadsStatus: false } || (later.QueueHost is { } own && own != ended.QueueHost))
                continue;
            var states = ListStates(session, later, ended.Number, ShellStates.GetMachines(later))
                .Select(state => (state.Host, state.Variables.Add(GetStatus(state.Host))));
            steps = steps.SetItem(later.Number - 1, later with { Terminal = later.Terminal with { State = ShellStates.GroupByVariables(states) } });
        }
        return session with { Plan = session.Plan with { Steps = steps } };

        ShellVariable GetStatus(string host) =>
            new(ShellVariable.Status) { Value = GetExitCode(session.Steps[ended.Number - 1], host).ToString(CultureInfo.InvariantCulture) };
    }

    public static PlannedStep? FindExitBefore(Session session, int number) =>
        QueueRules.ListOwnSteps(session.Plan, session.Plan.Steps[number - 1])
            .FirstOrDefault(step => step.Number < number && step.Terminal?.Line is not null && HasExited(session, step));

    /// <summary>Returns why the line must not start, or null.</summary>
    public static string? FindDifference(Session session, PlannedStep step)
    {
        var initial = ListLines(session, step).First().Terminal!.State;
        if (!initial.IsDefaultOrEmpty && step.Hosts.FirstOrDefault(host => ShellStates.FindForMachine(initial, host.Name) is null) is { } added)
            return $"the earlier lines of this shell did not run on {added.Name}";
        if (step.Terminal!.State is { IsDefault: false } state && ShellStates.IsTooLarge(state))
            return $"the shell's variables exceed {ShellState.MaxBytes / 1024} KiB, or number more than {ShellState.MaxVariables}";
        var needs = LineNeeds.ForStep(step);
        return ShellStates.GroupByVariables(ListStates(session, step, step.Number - 1, ShellStates.GetMachines(step)))
            .Select(real => PromptLineRules.FindDifference(step, needs, real.Variables)).FirstOrDefault(difference => difference is not null);
    }

    /// <summary>Returns whether a line has not started because the lines before it had other effects than the approved ones.</summary>
    public static bool NeedsNewApproval(Session session, PlannedStep step)
    {
        var progress = session.Steps[step.Number - 1];
        if (step.Terminal?.Line is null || progress.MayHaveActed || GuardUnits.Contain(session.Plan.Steps, step.Number))
            return false;
        return progress.Reason == StepReason.ValueMissing
            || (progress.Reason == StepReason.DigestMismatch && session.Steps.Take(step.Number - 1).Any(other => other.State == StepState.Failed));
    }

    public static ShellView? BuildView(Session session, PlannedStep step)
    {
        if (step.Terminal?.Line is not { } line)
            return null;
        // A shell continues after the latest host, so the other hosts' steps need only their own state.
        var hosts = QueueRules.IsOnLatestHost(session, step) ? ListAllHosts(session, step) : [step.QueueHost!];
        var states = ShellStates.GroupByVariables(ListStates(session, step, step.Number, hosts));
        var directories = states.Select(state => ShellStates.GetList(state.Variables, ShellVariable.Directory).FirstOrDefault());
        return line.Prediction with
        {
            Directory = directories.Distinct(StringComparer.Ordinal).ToList() is [var only] ? only : null,
            StopsOnError = states.Any(state => state.Variables.Any(variable => variable.Name == ShellOptions.StopOnError)),
            HasExited = HasExited(session, step),
            Scope = step.Terminal.Scope,
            States = states,
        };
    }

    private static int GetExitCode(StepProgress progress, string host) =>
        progress.Hosts.GetValueOrDefault(host) is { State: StepState.Succeeded } ? 0 : progress.Hosts.GetValueOrDefault(host)?.ExitCode ?? 1;

    private static IEnumerable<PlannedStep> ListLines(Session session, PlannedStep step) =>
        session.Plan.Steps.Where(other => other.Terminal?.Scope == step.Terminal!.Scope);

    private static bool HasExited(Session session, PlannedStep step) =>
        step.Hosts.Any(host => ListChanges(session, step, host.Name).Any(change => change is { Name: ShellVariable.Exit, Value: not null }));

    private static IEnumerable<string> ListAllHosts(Session session, PlannedStep step)
    {
        var lines = ListLines(session, step).ToList();
        var initial = lines[0].Terminal!.State;
        return lines.SelectMany(ShellStates.GetMachines).Union(initial.IsDefault ? [] : initial.SelectMany(state => state.Hosts));
    }

    /// <summary>Returns the state of the step's shell on each host, once the steps up to a number have run.</summary>
    private static IEnumerable<(string Host, ImmutableArray<ShellVariable> Variables)> ListStates(
        Session session, PlannedStep step, int lastStep, IEnumerable<string> hosts)
    {
        var names = hosts.ToList();
        var candidates = names is [var only] && only == step.QueueHost ? QueueRules.ListOwnSteps(session.Plan, step) : session.Plan.Steps;
        var linesByHost = candidates.Where(line => line.Terminal?.Scope == step.Terminal!.Scope)
            .SelectMany(ShellStates.GetMachines, (line, host) => (line, host))
            .ToLookup(pair => pair.host, pair => pair.line, StringComparer.Ordinal);
        var first = ListLines(session, step).First().Terminal!;
        return names.Select(host => (host, GetState(session, first, [.. linesByHost[host]], lastStep, host)));
    }

    private static ImmutableArray<ShellVariable> GetState(Session session, PlannedTerminal first, List<PlannedStep> lines, int lastStep, string host)
    {
        var start = first.Expected.Where(known => lines.Count > 0 && known.Name == ShellVariable.Directory);
        var state = ShellStates.ApplyChanges(ShellStates.FindForMachine(first.State, host)?.Variables ?? [], start);
        foreach (var line in lines.Where(line => line.Number <= lastStep))
            state = ShellStates.ApplyChanges(state, ListChanges(session, line, host).Select(change => AddEarlierItems(state, change)));
        return state.RemoveAll(variable => variable.Name == ShellVariable.Exit || ShellStates.IsDefaultSetting(variable));
    }

    private static ShellVariable AddEarlierItems(ImmutableArray<ShellVariable> state, ShellVariable change) =>
        change is { Name: ShellVariable.Functions or ShellVariable.Origins, Problem: null }
            ? change with { Items = [.. ShellStates.GetList(state, change.Name).Union(ShellStates.GetPlainValues(change), StringComparer.Ordinal)] }
            : change;

    private static IEnumerable<ShellVariable> ListChanges(Session session, PlannedStep step, string host)
    {
        var progress = session.Steps[step.Number - 1];
        var sources = step.Terminal!.Line!.Sources;
        if (ShellStates.FindForMachine(progress.ShellChanges, host) is { } reported)
        {
            return reported.Variables.Select(change => change with { IsSourced = !sources.IsEmpty && IsSourced(step, change.Name) })
                .Append(new(ShellVariable.Origins) { Items = sources });
        }
        if (step.Terminal.Saves.IsEmpty || progress.Hosts.GetValueOrDefault(host) is not { Outcome: StepOutcome.Succeeded })
            return [];
        var problem = $"the line replaced its shell, or its variables exceed {ShellState.MaxBytes / 1024} KiB";
        return step.Terminal.Saves.Where(IsVariable)
            .Select(name => ShellStates.CreateMissing(name == ShellVariable.Any ? ShellVariable.Origins : name, problem))
            .Append(new(ShellVariable.Exit) { Value = "yes" });
    }

    private static bool IsSourced(PlannedStep step, string name) => IsVariable(name) && !step.Terminal!.Saves.Contains(name);

    private static bool IsVariable(string name) => name is not (['(', ..] or ShellVariable.Directory or ShellVariableRules.PreviousDirectory);
}
