using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>
/// Builds the steps shown in session lists by joining each planned step with its result. Per-host results are omitted, because a step can
/// have a thousand hosts and lists are polled often.
/// </summary>
internal static class ListedSteps
{
    internal static async Task<ILookup<long, StepRow>> ReadAsync(NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var rows = new List<(long Session, StepRow Row)>();
        while (await reader.ReadAsync(cancellationToken))
            rows.Add((reader.GetInt64(0), new()
            {
                StepNumber = reader.GetInt32(1),
                State = WireNames<StepState>.Parse(reader.GetString(2)),
                Reason = WireNames<StepReason>.ParseOrNull(reader.TextOrNull(3)),
                Outcome = WireNames<StepOutcome>.ParseOrNull(reader.TextOrNull(4)),
                Attempt = reader.GetInt32(5),
                ExitCode = reader.IntegerOrNull(6),
                ExecutionMs = reader.BigintOrNull(7),
                StartedAt = reader.InstantOrNull(8),
                CompletedAt = reader.InstantOrNull(9),
                CredentialsUsed = [.. (string[])reader.GetValue(10)],
                Values = reader.TextOrNull(11) is { } values ? JsonSerializer.Deserialize<ImmutableArray<NamedValue>>(values, WireJson.Options) : [],
            }));
        return rows.ToLookup(r => r.Session, r => r.Row);
    }

    internal static ImmutableArray<StepView> Join(SessionPlan plan, IEnumerable<StepRow> rows)
    {
        var byNumber = rows.ToDictionary(r => r.StepNumber);
        return [.. plan.Steps.Select(step =>
        {
            var row = byNumber.GetValueOrDefault(step.Number) ?? new() { StepNumber = step.Number, State = StepState.Pending };
            var filled = Filled(plan, step, row);
            return StepViews.Of(filled, row) with { Targets = DeclaredTargets(filled) };
        })];
    }

    /// <summary>Returns the step as it ran, with the known values from earlier steps substituted into its template.</summary>
    private static PlannedStep Filled(SessionPlan plan, PlannedStep step, StepRow row) =>
        row.Values.IsEmpty || step.Template is not { } template
            ? step
            : StepTemplates.Fill(
                step,
                [.. template.Needs.Select(n => row.Values.FirstOrDefault(v => v.Name == n) ?? new NamedValue(n, n))],
                StepOrigin.Of(plan)
            );

    /// <summary>Returns the step's targets, excluding the implicit <c>host:</c> locks.</summary>
    private static ImmutableArray<string> DeclaredTargets(PlannedStep planned)
    {
        if (planned.Hosts.IsDefaultOrEmpty) return planned.Targets;
        var locks = planned.Hosts.Select(h => "host:" + h.Name).ToHashSet(StringComparer.Ordinal);
        return [.. planned.Targets.Where(t => !locks.Contains(t))];
    }
}
