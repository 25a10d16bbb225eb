using System.Collections.Concurrent;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Re-evaluates a step against the worker's own policy data before it runs, and also enforces the decision in the plan. If either denies
/// the step, it does not run. An approval cannot override a denial, and one approval is not enough if this worker's policy requires two.
/// </summary>
/// <param name="data">The worker's own policy.</param>
/// <param name="followsServer">Whether a policy that the server sends with an assignment replaces the worker's own.</param>
/// <param name="acceptsTeamPreset">Whether a worker without a policy file checks runs under the <c>team</c> preset against that preset.</param>
public sealed class WorkerStepPolicyEvaluator(PolicyDataProvider data, bool followsServer = false, bool acceptsTeamPreset = false) : IStepPolicy
{
    private const int MaxCachedPolicies = 64;

    private readonly ConcurrentDictionary<string, PolicyData> _receivedPolicies = new(StringComparer.Ordinal);

    private readonly StepResultMemoizer<StepPolicyContext> _refusals = new(static (step, context) =>
        WorkerPolicyChecker.FindDenialReason(step, context.Data, context.Profile, context.Mode, context.IsRollback));

    /// <inheritdoc/>
    public string? GetDenialReason(AssignFrame assignment, PlannedStep step, bool isRollback) =>
        _refusals.GetOrCompute(step, new(GetPolicy(assignment), assignment.EnvironmentProfile, assignment.ValidationMode, isRollback));

    /// <inheritdoc/>
    public string? GetSecretDenialReason(AssignFrame assignment, PlannedStep revealed, bool isRollback) =>
        WorkerPolicyChecker.FindSecretDenialReason(
            revealed, GetPolicy(assignment), assignment.EnvironmentProfile, assignment.ValidationMode, isRollback);

    /// <inheritdoc/>
    public bool AllowsEstimate(AssignFrame assignment, PlannedStep read) =>
        PreviewReadRule.Allows(read, assignment.EnvironmentProfile, GetPolicy(assignment));

    private PolicyData GetPolicy(AssignFrame assignment)
    {
        if (followsServer && assignment.Policy is { } text)
            return GetReceivedPolicy(text);
        if (data.FilePath is not null && assignment.UsesWholePreset)
            return data.Current.WithWholePreset;
        if (followsServer || !acceptsTeamPreset || data.FilePath is not null)
            return data.GetForTenant(assignment.TenantId);
        // This worker does not trust the server to allow more than the preset does.
        return assignment.Policy is { } offered && GetReceivedPolicy(offered) is { OnlyTightensPreset: true } tightened
            ? tightened
            : WorkerPresetRules.GetShippedPolicy(assignment.WorkerRequirements);
    }

    private PolicyData GetReceivedPolicy(string text)
    {
        if (_receivedPolicies.Count > MaxCachedPolicies)
            _receivedPolicies.Clear();
        return _receivedPolicies.GetOrAdd(text, ParseReceivedPolicy);
    }

    private static PolicyData ParseReceivedPolicy(string text) =>
        PolicyData.LoadAllowingWarnings(text, out var problems, "the accepted policy") ?? PolicyData.CreateDenyAll(
            text, $"This worker cannot read the accepted policy (line {problems[0].Line}: {problems[0].Message}). Upgrade the worker.");

    private sealed record StepPolicyContext(PolicyData Data, EnvironmentProfile Profile, ValidationMode? Mode, bool IsRollback);
}

/// <summary>Recomputes the plan compiler's step digest from the data in the assignment.</summary>
public sealed class WorkerStepDigestCalculator : IStepDigestCalculator
{
    private readonly StepResultMemoizer<(StepOrigin Origin, bool IsRollback)> _digests =
        new(static (step, key) => key.IsRollback ? StepDigest.ComputeForRollback(step, key.Origin) : StepDigest.ComputeForStep(step, key.Origin));

    /// <inheritdoc/>
    public string? ComputeDigest(AssignFrame assignment, PlannedStep step, bool isRollback)
    {
        if (assignment.RunbookId is null || assignment.RunbookDigest is null)
            return null;
        var origin = new StepOrigin(assignment.RunbookId, assignment.RunbookVersion, assignment.RunbookDigest, assignment.EnvironmentProfile);
        return _digests.GetOrCompute(step, (origin, isRollback));
    }
}
