using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Finds the problems that prevent a plan from starting, in the order in which they are reported.</summary>
internal static class PlanProblems
{
    /// <summary>The kernel's size limit for one argument: MAX_ARG_STRLEN minus the terminating NUL.</summary>
    private const int MaxArgumentBytes = 131_071;

    public static Refusal EnvironmentNotAllowed(Runbook runbook, ProfileRules profile) =>
        Refusal.Of(
            ApiError.EnvironmentNotAllowed,
            $"{runbook.RunbookId} can only run in {string.Join(", ", runbook.Environments.Select(e => e.WireName()))}, so it cannot use the profile "
                + $"{profile.Name}."
        );

    public static Refusal InputsInvalid(ImmutableSortedDictionary<string, ImmutableArray<string>> problems) =>
        Refusal.Of(ApiError.InputsInvalid, string.Join(" ", problems.Select(p => $"The input {p.Key} {string.Join(" ", p.Value)}"))) with
        {
            Errors = problems.ToImmutableSortedDictionary(p => "inputs." + p.Key, p => p.Value, StringComparer.Ordinal),
        };

    /// <summary>Returns a refusal that lists each step whose hosts cannot be resolved, or null if there are no such steps.</summary>
    public static Refusal? HostsInvalid(IReadOnlyDictionary<int, string> problems) =>
        problems.Count == 0
            ? null
            : Refusal.Of(ApiError.HostsInvalid, $"Step {problems.First().Key}: {problems.First().Value}") with
            {
                Errors = problems.ToImmutableSortedDictionary(
                    p => $"steps.{p.Key}.hosts",
                    p => ImmutableArray.Create(p.Value),
                    StringComparer.Ordinal
                ),
            };

    public static IEnumerable<Refusal> Of(
        CompileRequest request,
        IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> steps,
        IReadOnlyDictionary<int, string> values,
        ProfileRules profile
    ) =>
        new[]
        {
            Reach(steps, values),
            UnknownCredentials(request, steps),
            CredentialScope(request, steps, profile),
            Denied(steps),
            RollbackRequired(request, steps, profile),
        }.OfType<Refusal>();

    /// <summary>
    /// Validates paths, targets and arguments after input substitution, with the same rules as for literal values in a runbook.
    /// </summary>
    private static Refusal? Reach(IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> steps, IReadOnlyDictionary<int, string> values)
    {
        var errors = ImmutableSortedDictionary.CreateBuilder<string, ImmutableArray<string>>(StringComparer.Ordinal);
        foreach (var step in steps.Select(s => s.Planned))
        {
            var commands = step.Command.Argv.Concat(step.Rollback?.Command.Argv ?? []);
            var messages = step
                .Writable.Select(ReachRules.WritableProblem)
                .Concat(step.Network.Select(ReachRules.NetworkProblem))
                .Concat(
                    step.Targets.Select(t =>
                        t.Length is 0 or > 256 || t.Any(char.IsControl) ? "A target must have 1 to 256 characters and no control characters." : null
                    )
                )
                .Concat(
                    values.TryGetValue(step.Number, out var misplaced)
                        ? [misplaced]
                        : new[] { step.Command, step.Rollback?.Command }.OfType<StepCommand>().Select(StepConnectorTable.Of(step).CommandProblem)
                )
                .Concat(
                    commands.Select(a =>
                        Encoding.UTF8.GetByteCount(a) > MaxArgumentBytes ? $"An argument has more than {MaxArgumentBytes} bytes." : null
                    )
                )
                .Concat(PlannedFields.Problems(step))
                .OfType<string>()
                .Distinct(StringComparer.Ordinal)
                .ToImmutableArray();
            if (!messages.IsEmpty)
                errors[$"steps.{step.Number}"] = messages;
        }

        if (errors.Count == 0)
            return null;
        var (field, first) = errors.First();
        return Refusal.Of(ApiError.InputsInvalid, $"With these inputs, step {field["steps.".Length..]} cannot run: {first[0]}") with
        {
            Errors = errors.ToImmutable(),
        };
    }

    private static Refusal? UnknownCredentials(CompileRequest request, IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var unknown = Credentials(steps).Where(id => request.Credentials?.ContainsKey(id) == false).ToList();
        return unknown.Count == 0
            ? null
            : Refusal
                .Of(ApiError.UnknownCredential, $"Credential not found: {string.Join(", ", unknown)}.")
                .With("credentials", string.Join(",", unknown));
    }

    private static Refusal? CredentialScope(
        CompileRequest request,
        IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> steps,
        ProfileRules profile
    )
    {
        var lacking = Credentials(steps)
            .Select(id => request.Credentials?.GetValueOrDefault(id))
            .OfType<KnownCredential>()
            .Where(known => !known.Environments.ContainsKey(profile.Environment))
            .ToList();
        if (lacking.Count == 0) return null;
        var environment = profile.Environment.WireName();
        var words = lacking.Select(known => $"{known.Id} (set for {string.Join(", ", known.Environments.Keys.Order().Select(e => e.WireName()))})");
        return Refusal
            .Of(ApiError.CredentialScope,
                $"No {environment} value is set for credential {string.Join(", ", words)}. To set one, run: cavra credential put "
                + $"{lacking[0].Id} --scope {environment}")
            .With("credentials", string.Join(",", lacking.Select(known => known.Id)));
    }

    private static IEnumerable<string> Credentials(IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> steps) =>
        steps.SelectMany(s => s.Planned.Credentials).Select(c => c.Id).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);

    private static Refusal? Denied(IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var denied = steps
            .Select(s => s.Planned)
            .SelectMany(s => new[] { (Step: s, Of: "Step", s.Decision), (Step: s, Of: "The rollback of step", Decision: s.RollbackDecision!) })
            .Where(d => d.Decision is { Verdict: Verdict.Deny })
            .ToList();
        if (denied.Count == 0)
            return null;
        var (step, of, decision) = denied[0];
        return Refusal.Of(ApiError.PolicyDenied, $"{of} {step.Number} ({step.Name}) is denied: {decision.Reason}") with
        {
            Rules = [.. denied.SelectMany(d => d.Decision.Rules).Distinct()],
        };
    }

    private static Refusal? RollbackRequired(
        CompileRequest request, IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> steps, ProfileRules profile)
    {
        var lacking = steps
            .Where(s => s.Planned.Ask is null && FailureRules.LacksRollback(s.Step, s.Planned.Phase, s.Planned.Destructive, profile))
            .Select(s => s.Planned)
            .Where(s => !ReadingProof.NeedsNoRollback(s, request.Profile, request.Policy))
            .ToList();
        if (lacking.Count == 0)
            return null;
        var numbers = string.Join(", ", lacking.Select(s => s.Number));
        return Refusal
            .Of(
                ApiError.RollbackRequired,
                $"{profile.Name} requires a rollback for every step that makes changes, but none is defined for step {numbers}. Add a rollback, or "
                    + "set irreversible: true if the step cannot be rolled back."
            )
            .With("step_numbers", numbers);
    }
}
