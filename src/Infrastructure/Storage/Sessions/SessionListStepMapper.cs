using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>
/// Builds the steps shown in session lists by joining each planned step with its result. Per-host results are omitted, because a step can
/// have a thousand hosts and lists are polled often.
/// </summary>
internal static class SessionListStepMapper
{
    internal static async Task<ILookup<long, StepRow>> ReadStepRowsAsync(NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var rows = new List<(long Session, StepRow Row)>();
        while (await reader.ReadAsync(cancellationToken))
            rows.Add((reader.GetInt64(0), new()
            {
                StepNumber = reader.GetInt32(1),
                State = WireNames<StepState>.Parse(reader.GetString(2)),
                Reason = WireNames<StepReason>.ParseOrNull(reader.GetStringOrNull(3)),
                Outcome = WireNames<StepOutcome>.ParseOrNull(reader.GetStringOrNull(4)),
                Attempt = reader.GetInt32(5),
                ExitCode = reader.GetInt32OrNull(6),
                ExecutionMs = reader.GetInt64OrNull(7),
                StartedAt = reader.GetTimestampOrNull(8),
                CompletedAt = reader.GetTimestampOrNull(9),
                CredentialsUsed = [.. (string[])reader.GetValue(10)],
                Values = reader.GetStringOrNull(11) is { } values
                    ? JsonSerializer.Deserialize<ImmutableArray<NamedValue>>(values, WireJson.Options)
                    : [],
            }));
        return rows.ToLookup(r => r.Session, r => r.Row);
    }

    internal static ImmutableArray<StepView> BuildStepViews(SessionPlan plan, IEnumerable<StepRow> rows)
    {
        var byNumber = rows.ToDictionary(r => r.StepNumber);
        var labels = new StepLabeler(plan);
        return [.. plan.Steps.Select(step =>
        {
            var row = byNumber.GetValueOrDefault(step.Number) ?? new() { StepNumber = step.Number, State = StepState.Pending };
            var resolvedStep = FillStepTemplate(plan, step, row);
            return StepViewBuilder.BuildStepView(resolvedStep, row, labels) with { Targets = GetDeclaredTargets(resolvedStep) };
        })];
    }

    /// <summary>Returns the step as it ran, with the known values from earlier steps substituted into its template.</summary>
    private static PlannedStep FillStepTemplate(SessionPlan plan, PlannedStep step, StepRow row) =>
        row.Values.IsEmpty || step.Template is not { } template
            ? step
            : StepOutputSubstitution.SubstituteOutputs(
                step,
                [.. template.Needs.Select(n => row.Values.FirstOrDefault(v => v.Name == n) ?? new NamedValue(n, n))],
                StepOrigin.FromPlan(plan)
            );

    /// <summary>Returns the step's targets, excluding the implicit <c>host:</c> locks.</summary>
    private static ImmutableArray<string> GetDeclaredTargets(PlannedStep planned)
    {
        if (planned.Hosts.IsDefaultOrEmpty) return planned.Targets;
        var hostLocks = planned.Hosts.Select(h => TargetLockNames.ForHost(h.Name)).ToHashSet(StringComparer.Ordinal);
        return [.. planned.Targets.Where(t => !hostLocks.Contains(t))];
    }
}
