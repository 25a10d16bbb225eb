using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Reads the progress of the sessions in a page, as one short row per session regardless of its step count.</summary>
internal static class SessionProgressReader
{
    // A session failed at its last started step if that step has a failure reason. A rollback preserves the reason.
    private const string SelectProgressSql = $"""
        SELECT p.session_id, p.states, last.step_number, last.name, last.reason, last.exit_code, p.began_at, p.without_previews
        FROM (
            SELECT session_id, array_agg(state ORDER BY step_number) AS states,
                CASE WHEN bool_or({PhraseFallback.IsGeneratedStepSql})
                    THEN array_agg(state ORDER BY step_number) FILTER (WHERE NOT {PhraseFallback.IsGeneratedStepSql}) END AS without_previews,
                max(step_number) FILTER (WHERE state NOT IN ('pending', 'awaiting_approval', 'approved')) AS begun,
                (array_agg(CASE WHEN attempt = 1 THEN started_at END ORDER BY step_number) FILTER (WHERE started_at IS NOT NULL))[1] AS began_at
            FROM execution_steps WHERE session_id = ANY ($1) AND tenant_id = $2 GROUP BY session_id
        ) p
        LEFT JOIN execution_steps last ON last.session_id = p.session_id AND last.step_number = p.begun AND last.reason IS NOT NULL
        """;

    /// <summary>Returns the progress of each session, keyed by session ID.</summary>
    internal static Task<Dictionary<long, SessionProgressRow>> LoadProgressAsync(
        DatabaseExecutor database, TenantId tenant, long[] sessionIds, CancellationToken cancellationToken) =>
        database.QueryAsTenantAsync(
            tenant, DatabaseExecutor.CreateCommand(SelectProgressSql, sessionIds, tenant.Value), ReadRowsAsync, cancellationToken);

    private static async Task<Dictionary<long, SessionProgressRow>> ReadRowsAsync(NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var rows = new Dictionary<long, SessionProgressRow>();
        while (await reader.ReadAsync(cancellationToken))
        {
            var failure = reader.GetInt32OrNull(2) is { } step
                ? new RunFailure(step, reader.GetString(3), null)
                {
                    Reason = WireNames<StepReason>.Parse(reader.GetString(4)),
                    ExitCode = reader.GetInt32OrNull(5),
                }
                : null;
            var progress = ParseProgress((string[])reader.GetValue(1)) with
            {
                BeganAt = reader.GetTimestampOrNull(6),
                WithoutPreviews = reader.GetValue(7) is string[] states ? ParseProgress(states).Parts : default,
            };
            rows.Add(reader.GetInt64(0), new(progress, failure));
        }

        return rows;
    }

    private static RunProgress ParseProgress(string[] states) => RunProgress.FromStepStates([.. states.Select(WireNames<StepState>.Parse)]);

    /// <summary>A session's progress and its failed step, without the failure detail text.</summary>
    internal sealed record SessionProgressRow(RunProgress Progress, RunFailure? Failure);
}
