using Cavra.Actors.Operations;
using static Cavra.Actors.Cli.Backups.DatabaseClient;

namespace Cavra.Actors.Cli.Backups;

/// <summary>When a restore happened, and who ran it.</summary>
/// <param name="BackupAt">When the backup was made, or null if only its content can tell.</param>
internal sealed record RestoreFacts(DateTimeOffset At, DateTimeOffset? BackupAt, string User)
{
    /// <summary>What the replaced database says about the time since the backup. Null if it is lost.</summary>
    internal LaterRevocations? Revocations { get; init; }

    internal static RestoreFacts Create(CliContext context, DateTimeOffset? backupAt) =>
        new(context.Time.GetUtcNow(), backupAt, GetUser(context));

    internal static string GetUser(CliContext context) => context.GetVariable("SUDO_USER") ?? Environment.UserName;
}

/// <summary>
/// Makes a restored database safe to use, and records the restore, in one transaction. A backup lacks later revocations, uses and runs.
/// </summary>
internal static class RestoreFinisher
{
    private const long MinSkippedRunIds = 1000;

    private static readonly string[] ClearedTables =
    [
        "oauth_tokens", "oauth_authorizations", "user_sign_ins", "user_invitations", "confirmations", "emergency_logins", "provider_keys",
        "agent_tokens",
    ];

    private static readonly string[] HeldTables = ["user_accounts", "accounts", "hooks"];

    /// <summary>Returns the lines that tell the operator what to review.</summary>
    /// <param name="lastUsedRunId">The last run ID of the replaced database, or 0 if it is lost.</param>
    internal static async Task<List<string>> FinishAsync(DatabaseClient client, RestoreFacts facts, long lastUsedRunId = 0)
    {
        var database = await RestoredDatabase.OpenAsync(client);
        var backupAt = facts.BackupAt ?? await ReadLastActivityAsync(database);
        var id = RestoreNames.IdPrefix + facts.At.ToString("yyyyMMddHHmmssfff", CultureInfo.InvariantCulture);
        var summary = string.Create(CultureInfo.InvariantCulture, $"At {facts.At:u}, {facts.User} restored Cavra to its state of {backupAt:u}.");
        List<string> statements =
        [
            .. ClearedTables.Where(database.Has).Select(table => $"DELETE FROM {table}"),
            BuildRunIdSql(facts.At - backupAt, lastUsedRunId),
            BuildAuditSql(RestoreNames.Action, id, summary),
        ];
        if (database.Has("grants.restored_at")) statements.Add("UPDATE grants SET restored_at = now() WHERE restored_at IS NULL");
        if (database.Has("user_accounts.is_invitation_due")) statements.Add("UPDATE user_accounts SET is_invitation_due = false");
        if (database.Has("commit_witnesses")) statements.Add("DELETE FROM commit_witnesses");
        if (database.Has("known_servers")) statements.Add("DELETE FROM known_servers");
        if (database.Has(BackupLog.Column) && facts.BackupAt is { } savedAt) statements.Add(BackupLog.BuildSql(savedAt));
        if (database.Has("schedules")) statements.Add("UPDATE schedules SET decided_at = greatest(decided_at, now()), starting_for = NULL");
        if (database.Has("hook_waiting")) statements.Add("DELETE FROM hook_waiting");
        if (database.Has("run_comments")) statements.Add(BuildCommentSql(id, summary));
        List<string> revoked = ["Cavra cannot tell what was revoked, disabled or removed after the backup."];
        if (facts.Revocations is { } later && await later.AppliesToAsync(database))
        {
            revoked = await later.DescribeAsync(database);
            statements.AddRange(later.ListStatements());
        }

        statements.Add(BuildHoldSql(database, id, string.Join('\n', revoked.Prepend(summary))));
        await database.QueryAsync($"BEGIN; {string.Join(";\n", statements)}; COMMIT;");
        const string Done = "Recorded the restore, suspended grants, and ended built-in sign-ins, invitations and emergency logins.";
        return [Done, .. revoked, .. await RestoreReviewReader.ReadLinesAsync(database)];
    }

    /// <summary>Records an action for the installation and for each tenant.</summary>
    internal static string BuildAuditSql(string action, string id, string summary) => $"""
        INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome, detail)
        SELECT tenant_id, now(), '{RestoreNames.Actor}', '{action}', {QuoteText(id)}, 'ok', {QuoteText(summary)}
        FROM (SELECT '' AS tenant_id UNION SELECT DISTINCT tenant_id FROM audit_log UNION SELECT tenant_id FROM directory_subjects) tenants
        ORDER BY tenant_id
        """;

    /// <summary>Makes tokens and accounts wait, if there are any. The entry names people of all tenants, so no tenant gets a copy.</summary>
    private static string BuildHoldSql(RestoredDatabase database, string id, string detail)
    {
        var conditions = HeldTables.Where(database.Has).Select(table => $"EXISTS (SELECT FROM {table})").Append("false");
        return $"""
            INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome, detail)
            SELECT '', now(), '{RestoreNames.Actor}', '{RestoreNames.HeldAction}', {QuoteText(id)}, 'ok', {QuoteText(detail)}
            WHERE {string.Join(" OR ", conditions)}
            """;
    }

    private static async Task<DateTimeOffset> ReadLastActivityAsync(RestoredDatabase database)
    {
        var seconds = await database.QueryAsync($"""
            SELECT extract(epoch FROM coalesce(max(at), now()))::bigint FROM audit_log WHERE action <> '{RestoreNames.Action}'
            """);
        return DateTimeOffset.FromUnixTimeSeconds(long.Parse(seconds, CultureInfo.InvariantCulture));
    }

    /// <summary>
    /// Workers, archives and tickets remember the runs that started after the backup, so their IDs must not be used again. Their number may
    /// be lost with the database, so this allows for one run per second.
    /// </summary>
    private static string BuildRunIdSql(TimeSpan backupAge, long lastUsed)
    {
        var seconds = Math.Max(0, (long)backupAge.TotalSeconds);
        return FormattableString.Invariant(
            $"SELECT setval('session_ids', greatest(last_value + {seconds}, {lastUsed}) + {MinSkippedRunIds}) FROM session_ids");
    }

    private static string BuildCommentSql(string id, string summary)
    {
        var warning = $"{summary} This run was active then, so its remaining steps may already have run or been rejected. Check its targets first.";
        return $"""
            INSERT INTO run_comments (tenant_id, session_id, comment_id, author, created_at, comment)
            SELECT tenant_id, session_id, {QuoteText(id)}, '{RestoreNames.Actor}', now(), {QuoteText(warning)} FROM execution_sessions WHERE live
            """;
    }
}
