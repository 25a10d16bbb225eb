using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans.Validation;

/// <summary>Finds the problems that prevent a plan from starting, in the order in which they are reported.</summary>
internal static class PlanValidator
{
    private const int MaxArgumentBytes = StepLoop.MaxScriptBytes;

    public static Refusal CreateEnvironmentRefusal(Runbook runbook, ProfileRules profile) =>
        Refusal.Create(
            ApiError.EnvironmentNotAllowed,
            $"{runbook.RunbookId} can only run in {string.Join(", ", runbook.Environments.Select(e => e.ToWireName()))}, so it cannot use the environment profile "
                + $"{profile.Name}."
        ).WithCause(RefusalCause.ForEnvironments(CauseKinds.EnvironmentChoice, runbook.Environments));

    public static Refusal CreateInvalidInputsRefusal(InputValidationResult inputs) =>
        Refusal.Create(ApiError.InputsInvalid, string.Join(" ", inputs.Problems.Select(p => $"The input {p.Key} {string.Join(" ", p.Value)}"))) with
        {
            Errors = inputs.Problems.ToImmutableSortedDictionary(p => "inputs." + p.Key, p => p.Value, StringComparer.Ordinal),
            Cause = inputs.Missing.Length == inputs.Problems.Count ? new(CauseKinds.MissingInputs) { Names = [.. inputs.Problems.Keys] } : null,
        };

    public static IEnumerable<Refusal> ValidateSteps(
        CompileRequest request,
        IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> steps,
        IReadOnlyDictionary<int, string> valueProblems,
        ProfileRules profile
    ) =>
        new[]
        {
            ValidateSubstitutedValues(steps, valueProblems),
            ValidateCredentialsExist(request, steps),
            ValidateCredentialScopes(request, steps, profile),
            ValidateNoStepIsDenied(request, steps)?.WithExtra("runbook_id", request.Runbook.RunbookId),
            ValidateMandatoryRollbacks(request, steps, profile),
        }.OfType<Refusal>();

    /// <summary>
    /// Validates paths, targets and arguments after input substitution, with the same rules as for literal values in a runbook.
    /// </summary>
    private static Refusal? ValidateSubstitutedValues(
        IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> steps, IReadOnlyDictionary<int, string> valueProblems)
    {
        var errors = ImmutableSortedDictionary.CreateBuilder<string, ImmutableArray<string>>(StringComparer.Ordinal);
        foreach (var step in steps.Select(s => s.Planned))
        {
            // The limit is that of a program's argument, and SQL is not passed to a program.
            var commands = StepConnectorRegistry.GetForStep(step).RequiresDatabase ? [] : step.Command.Argv.Concat(step.Rollback?.Command.Argv ?? []);
            var messages = step
                .Writable.Select(StepAccessValidator.ValidateWritablePath)
                .Concat(step.Network.Except(step.WorkerTarget?.Endpoints ?? []).Select(StepAccessValidator.ValidateNetworkTarget))
                .Concat(
                    step.Targets.Select(t =>
                        t.Length is 0 or > 256 || t.Any(char.IsControl) ? "A target must have 1 to 256 characters and no control characters." : null
                    )
                )
                .Concat(
                    valueProblems.TryGetValue(step.Number, out var valueProblem)
                        ? [valueProblem]
                        : new[] { step.Command, step.Rollback?.Command }.OfType<StepCommand>()
                            .Select(StepConnectorRegistry.GetForStep(step).ValidateCommand)
                )
                .Concat(
                    commands.Select(a =>
                        Encoding.UTF8.GetByteCount(a) > MaxArgumentBytes ? $"An argument has more than {MaxArgumentBytes} bytes." : null
                    )
                )
                .Concat(PlannedStepFields.ValidateFields(step))
                .OfType<string>()
                .Distinct(StringComparer.Ordinal)
                .ToImmutableArray();
            if (!messages.IsEmpty)
                errors[$"steps.{step.Number}"] = messages;
        }

        if (errors.Count == 0)
            return null;
        var (field, first) = errors.First();
        return Refusal.Create(ApiError.InputsInvalid, $"With these inputs, step {field["steps.".Length..]} cannot run: {first[0]}") with
        {
            Errors = errors.ToImmutable(),
        };
    }

    private static Refusal? ValidateCredentialsExist(CompileRequest request, IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var unknown = ListCredentialIds(steps).Where(id => request.Credentials?.ContainsKey(id) == false).ToList();
        return unknown.Count == 0
            ? null
            : Refusal
                .Create(ApiError.UnknownCredential, $"Credential not found: {string.Join(", ", unknown)}.")
                .WithExtra("credentials", string.Join(",", unknown));
    }

    private static Refusal? ValidateCredentialScopes(
        CompileRequest request,
        IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> steps,
        ProfileRules profile
    )
    {
        var outOfScope = ListCredentialIds(steps)
            .Select(id => request.Credentials?.GetValueOrDefault(id))
            .OfType<KnownCredential>()
            .Where(known => !known.Environments.ContainsKey(profile.Environment))
            .ToList();
        if (outOfScope.Count == 0) return null;
        var environment = profile.Environment.ToWireName();
        var descriptions = outOfScope.Select(
            known => $"{known.Id} (set for {string.Join(", ", known.Environments.Keys.Order().Select(e => e.ToWireName()))})");
        return Refusal
            .Create(ApiError.CredentialScope,
                $"No {environment} value is set for credential {string.Join(", ", descriptions)}. To set one, run: cavra credential put "
                + $"{outOfScope[0].Id} --scope {environment}")
            .WithCause(RefusalCause.ForEnvironments(CauseKinds.MissingCredentialValue, [profile.Environment]))
            .WithExtra("credentials", string.Join(",", outOfScope.Select(known => known.Id)));
    }

    private static IEnumerable<string> ListCredentialIds(IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> steps) =>
        steps.SelectMany(s => s.Planned.Credentials).Where(c => c.SealedValue is null)
            .Select(c => c.Id).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);

    private static Refusal? ValidateNoStepIsDenied(CompileRequest request, IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var denied = steps
            .Select(s => s.Planned)
            .SelectMany(s => new[] { (Step: s, Of: "Step", s.Decision), (Step: s, Of: "The rollback of step", Decision: s.RollbackDecision!) })
            .Where(d => d.Decision is { Verdict: Verdict.Deny })
            .ToList();
        if (denied.Count == 0)
            return null;
        var (step, subject, decision) = denied[0];
        var advice = SudoShellAdvisor.Advise(step, request);
        return Refusal.Create(ApiError.PolicyDenied, $"{subject} {step.Number} ({step.Name}) is denied: {decision.Reason}{advice}") with
        {
            Rules = [.. denied.SelectMany(d => d.Decision.Rules).Distinct()],
            Cause = DenialCauseFinder.Find([.. denied.Select(d => d.Step)], request.Profile, request.Policy),
        };
    }

    private static IEnumerable<PlannedStep> FindMissingRollbacks(
        CompileRequest request, IEnumerable<(PlannedStep Planned, RunbookStep Step)> steps, ProfileRules profile) =>
        steps
            .Where(s => s.Planned.Ask is null && StepFailureRules.LacksRollback(s.Step, s.Planned.Phase, s.Planned.Destructive, profile))
            .Select(s => s.Planned)
            .Where(s => !ReadOnlyStepAnalyzer.IsRollbackUnnecessary(s, request.Profile, request.Policy));

    private static Refusal? ValidateMandatoryRollbacks(
        CompileRequest request, IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> steps, ProfileRules profile)
    {
        var withoutRollback = FindMissingRollbacks(request, steps, profile).ToList();
        if (withoutRollback.Count == 0)
            return null;
        var numbers = string.Join(", ", withoutRollback.Select(s => s.LineNumber).Distinct());
        // Numbers would count the generated previews.
        var ownCount = steps.Count(s => !StepLabeler.IsGenerated(s.Planned));
        var named = ownCount == steps.Count ? numbers : string.Join(", ", withoutRollback.Select(s => $"“{s.Name}”").Distinct());
        var subject = ownCount == 1 ? "The command" : $"Command {named}";
        var detail = request.Runbook.RunbookId == AdHocCommand.RunbookId
            ? $"{subject} can make changes, so {profile.Environment.ToWireName()} requires a rollback. "
                + "Set 'rollback' to a command that undoes it, or 'no_rollback' to the reason why there is none."
            : $"{profile.Name} requires a rollback for every step that makes changes, but none is defined for step {named}. Add a rollback, or "
                + "set irreversible: true if the step cannot be rolled back.";
        detail += RollbackAdvisor.AdviseOnMissingRollbacks(withoutRollback, request);
        detail += SudoShellAdvisor.Advise(withoutRollback[0], request);
        return Refusal.Create(ApiError.RollbackRequired, detail).WithExtra("step_numbers", numbers).WithExtra("runbook_id", request.Runbook.RunbookId);
    }
}
