using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Hosts.Privacy;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Records the shell variables that each step changed, and replays those changes to get the state of a later step.</summary>
internal static class ShellStateFold
{
    /// <summary>
    /// Returns the reported changes that the plan lets the step save. A script can forge its report, so it must not introduce a name that
    /// policy did not see in its text.
    /// </summary>
    public static ImmutableArray<ShellState> FilterReportedChanges(PlannedStep step, ImmutableArray<ShellState> reported)
    {
        if (step.Terminal is not { Saves.IsEmpty: false } terminal || reported.IsDefaultOrEmpty || ShellStates.IsTooLarge(reported))
            return default;
        var machines = ShellStates.GetMachines(step).ToHashSet(StringComparer.Ordinal);
        return
        [
            .. reported.Where(state => state.Hosts.DefaultIfEmpty(ShellStates.Worker).All(machines.Contains)
                && state.Variables.All(v => ShellStates.IsWellFormed(v) && ShellStates.IsSelected(terminal.Saves, v.Name))
                && (terminal.Line is not null || !state.Variables.Any(v => ShellVariableRules.IsPromptSetting(v.Name)))),
        ];
    }

    /// <summary>Removes carried values from an event's explanations, which policy rules can quote and which are not encrypted.</summary>
    public static SessionEvent HideValuesInMessages(Session session, SessionEvent e)
    {
        if (e is SessionPaused { Detail: not null } paused)
            return paused with { Detail = HidePrivateValues(session, paused.Detail) };
        if (e is SessionFailed { Detail: not null } failed)
            return failed with { Detail = HidePrivateValues(session, failed.Detail) };
        if (e is not (RunEnded { Detail: not null } or PolicyDecided { Rules.IsEmpty: false })
            || session.Plan.Steps.ElementAtOrDefault(e.Step.GetValueOrDefault() - 1)?.Terminal is not { } terminal)
            return e;
        return e switch
        {
            RunEnded ended => ended with { Detail = ShellStateFormatter.HideValues(terminal, ended.Detail!) },
            PolicyDecided decided => decided with
            {
                Rules = [.. decided.Rules.Select(rule => rule with { Reason = ShellStateFormatter.HideValues(terminal, rule.Reason) })],
            },
            _ => e,
        };
    }

    /// <summary>Stores the changes of a finished attempt and passes them to the step's rollback.</summary>
    public static Session RecordChanges(Session session, RunEnded e)
    {
        var step = session.Plan.Steps[e.Step!.Value - 1];
        if (step.Terminal is not { } terminal || terminal is { Saves.IsEmpty: true, Line: null })
            return session;
        var saved = session.Steps[step.Number - 1].ShellChanges.AddRange(e.ShellChanges.IsDefault ? [] : e.ShellChanges);
        session = session.WithStep(step.Number, s => s with { ShellChanges = saved });
        if (terminal.Line is not null)
            return PromptStateFold.BindLaterLines(session, step);
        if (terminal.ExpectedChanges.IsEmpty)
            return session;
        var changes = ShellStates.GroupByVariables(ShellStates.GetMachines(step)
            .Select(machine => (machine, Variables: SelectChanges(session, step, machine, GetNames(terminal.ExpectedChanges))))
            .Where(found => found.Variables.All(v => v.Problem is null || !v.Exported)));
        // Keep the digest that was approved.
        var bound = TerminalStepBinder.BindState(step, terminal.State, changes, StepOrigin.FromPlan(session.Plan)) with { Digest = step.Digest };
        return session with { Plan = session.Plan with { Steps = session.Plan.Steps.SetItem(step.Number - 1, bound) } };
    }

    /// <summary>Returns the changes that a retry keeps, which are those of the hosts that it skips.</summary>
    public static ImmutableArray<ShellState> KeepForRetry(Session session, StepProgress progress)
    {
        if (!HealthRules.ListRechecks(session, progress.Number).IsEmpty)
            return progress.ShellChanges;
        var skipped = StepHostFold.ResetHostsForRetry(session.Plan.Steps[progress.Number - 1], progress);
        return [.. progress.ShellChanges.Select(s => s with { Hosts = [.. s.Hosts.Where(skipped.ContainsKey)] }).Where(s => !s.Hosts.IsEmpty)];
    }

    /// <summary>Returns the step with the state that earlier steps left for it.</summary>
    public static PlannedStep BindState(Session session, PlannedStep step)
    {
        if (step.Terminal is not { Sources.IsEmpty: false } terminal)
            return step;
        var state = ShellStates.GroupByVariables(GetActiveMachines(session, step).Select(m => (m, ResolveVariables(session, step, terminal, m))));
        return TerminalStepBinder.BindState(step, state, default, StepOrigin.FromPlan(session.Plan));
    }

    /// <summary>Returns the reason why a step from <see cref="BindState"/> cannot run, or null.</summary>
    public static string? ValidateState(PlannedStep step) =>
        step.Terminal is not { State.IsDefault: false } terminal ? null
        : ShellStates.IsTooLarge(terminal.State)
            ? $"the variables from earlier steps exceed the limit of {ShellState.MaxBytes / 1024} KiB or {ShellState.MaxVariables} variables. Store large values in files"
        : terminal.State.Select(s => TerminalStepBinder.ValidateState(step, s.Hosts.FirstOrDefault(ShellStates.Worker), isRollback: false))
            .FirstOrDefault(problem => problem is not null);

    /// <summary>Returns the reason why the step's rollback lacks the state that it needs, or null.</summary>
    public static string? ValidateRollbackState(Session session, PlannedStep step) => step.Terminal is null ? null
        : (step.Hosts.IsDefaultOrEmpty ? [ShellStates.Worker] : StepHostFold.SelectHostsForCommand(session, step, isRollback: true))
            .Select(machine => TerminalStepBinder.ValidateState(step, machine, isRollback: true)).FirstOrDefault(problem => problem is not null);

    private static string HidePrivateValues(Session session, string message) =>
        session.Plan.Steps.Aggregate(message, (text, step) => PrivateValues.Hide(step.Terminal, text));

    private static IEnumerable<string> GetActiveMachines(Session session, PlannedStep step) =>
        ShellStates.GetMachines(step).Except(WaveRules.GetFailedHosts(session, step), StringComparer.Ordinal);

    private static ImmutableArray<ShellVariable> ResolveVariables(Session session, PlannedStep step, PlannedTerminal terminal, string machine)
    {
        ImmutableArray<ShellVariable> variables = [];
        foreach (var source in terminal.Sources.Where(n => session.Steps[n - 1].State != StepState.Skipped).Select(n => session.Plan.Steps[n - 1]))
        {
            var changes = ShellStates.GetMachines(source).Contains(machine, StringComparer.Ordinal)
                ? SelectChanges(session, source, machine, GetNames(terminal.Expected))
                : source.Hosts.IsDefaultOrEmpty ? SelectChanges(session, source, ShellStates.Worker, terminal.FromWorker) : [];
            variables = ShellStates.ApplyChanges(variables, changes);
        }

        // A credential that the step declares takes precedence.
        return variables.RemoveAll(v => step.Credentials.Any(c => c.Env == v.Name || c.PathEnv == v.Name));
    }

    /// <summary>Returns the wanted changes of one step. If it reported none, everything that it may have changed is unavailable.</summary>
    private static ImmutableArray<ShellVariable> SelectChanges(Session session, PlannedStep source, string machine, ImmutableArray<string> names)
    {
        var changes = ShellStates.FindForMachine(session.Steps[source.Number - 1].ShellChanges, machine)?.Variables
            ?? source.Terminal!.Saves.Select(name => ShellStates.CreateMissing(
                name, $"step {source.Number} did not run to completion, or its variables exceed {ShellState.MaxBytes / 1024} KiB"));
        return [.. changes.Where(v => ShellStates.IsSelected(names, v.Name))];
    }

    private static ImmutableArray<string> GetNames(ImmutableArray<ShellVariable> variables) => [.. variables.Select(v => v.Name)];
}
