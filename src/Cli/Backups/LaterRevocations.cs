using static Cavra.Actors.Cli.Backups.DatabaseClient;

namespace Cavra.Actors.Cli.Backups;

/// <summary>The access that ended after a backup, according to the database that the restore replaces.</summary>
/// <param name="installationId">Identifies that database's installation.</param>
/// <param name="json">The people, accounts and tokens without access, and the audit entries of other changes to access.</param>
internal sealed class LaterRevocations(string installationId, string json)
{
    private const string OtherActions =
        "'user.reset', 'user.edit', 'user.credentials', 'account.put', 'account.token.rotate', 'account.agents.stop', 'hook.secret', 'hook.remove', "
        + "'worker.unregister'";

    private const string IsRevokedUser = "r.kind = 'user' AND (r.tenant, r.name) = (u.tenant_id, u.user_name) AND u.disabled_at IS NULL";

    private const string IsRevokedAccount = """
        r.kind IN ('disabled', 'removed') AND (r.tenant, r.name) = (a.tenant_id, a.name) AND a.account ->> 'enabled' IS DISTINCT FROM 'false'
        AND r.at >= (a.account ->> 'created_at')::timestamptz
        """;

    private const string IsRevokedToken = """
        r.kind = 'token' AND (r.tenant, r.name, r.detail) = (a.tenant_id, a.name, token ->> 'id')
        AND token ->> 'revoked_at' IS NULL AND (token ->> 'expires_at')::timestamptz > now()
        """;

    private string Rows => $"jsonb_to_recordset({QuoteText(json)}::jsonb) AS r(kind text, tenant text, name text, detail text, at timestamptz)";

    /// <summary>Returns null if the database cannot be read, which is often why it is replaced.</summary>
    internal static async Task<LaterRevocations?> TryReadAsync(DatabaseClient replaced, DateTimeOffset backupAt)
    {
        try
        {
            var database = await RestoredDatabase.OpenAsync(replaced);
            var rows = await database.QueryAsync(FormattableString.Invariant($"""
                SELECT coalesce(jsonb_agg(r), '[]') FROM (
                    SELECT 'user' AS kind, tenant_id AS tenant, user_name AS name, NULL AS detail, disabled_at AS at
                    FROM user_accounts WHERE disabled_at IS NOT NULL
                    UNION ALL SELECT 'disabled', tenant_id, name, NULL, now() FROM accounts WHERE account ->> 'enabled' = 'false'
                    UNION ALL SELECT 'removed', tenant_id, regexp_replace(object, '^account:', ''), NULL, at
                    FROM audit_log WHERE action = 'account.remove' AND outcome = 'ok'
                    UNION ALL SELECT 'token', tenant_id, name, token ->> 'id', now() FROM accounts, jsonb_array_elements(account -> 'tokens') token
                    WHERE token ->> 'revoked_at' IS NOT NULL OR (token ->> 'expires_at')::timestamptz <= now()
                    UNION ALL SELECT 'other', tenant_id, object, action, max(at) FROM audit_log
                    WHERE action IN ({OtherActions}) AND outcome = 'ok' AND at >= to_timestamp({backupAt.ToUnixTimeMilliseconds()} / 1000.0)
                    GROUP BY tenant_id, object, action
                ) r
                """));
            return new(await ReadInstallationIdAsync(database), rows);
        }
        catch (CliFailureException)
        {
            return null;
        }
    }

    /// <summary>A newly set up server knows nothing about the backup's people.</summary>
    internal async Task<bool> AppliesToAsync(RestoredDatabase database) =>
        database.Has("user_accounts") && await ReadInstallationIdAsync(database) == installationId;

    /// <summary>Describes how the backup differs. Call it before the statements have run.</summary>
    internal async Task<List<string>> DescribeAsync(RestoredDatabase database)
    {
        var revoked = await database.ListAsync($"""
            SELECT format('person %s (tenant %s): disabled', r.name, r.tenant) FROM {Rows}, user_accounts u WHERE {IsRevokedUser}
            UNION SELECT format('service account %s (tenant %s): %s', r.name, r.tenant, r.kind) FROM {Rows}, accounts a WHERE {IsRevokedAccount}
            UNION SELECT format('token %s of %s (tenant %s): revoked', r.detail, r.name, r.tenant)
            FROM {Rows}, accounts a, jsonb_array_elements(a.account -> 'tokens') token WHERE {IsRevokedToken}
            ORDER BY 1
            """);
        var others = await database.ListAsync(
            $"SELECT format('%s (tenant %s): %s', r.name, r.tenant, r.detail) FROM {Rows} WHERE r.kind = 'other' ORDER BY r.at");
        List<string> lines = [revoked.Length > 0 ? "Revoked after the backup, and still without access:" : "No access was revoked after the backup."];
        lines.AddRange(revoked.Select(row => "    " + row));
        if (others.Length > 0) lines.Add("Changed after the backup, and now as it was before. Repeat what you still need:");
        return [.. lines, .. others.Select(row => "    " + row)];
    }

    /// <summary>Ends the same access in the restored database. A removed service account is only disabled, in case that was the mistake.</summary>
    internal string[] ListStatements() =>
    [
        $"UPDATE user_accounts u SET disabled_at = r.at FROM {Rows} WHERE {IsRevokedUser}",
        $"""
        UPDATE accounts a SET account = account || jsonb_build_object('enabled', false, 'disabled_reason', 'it was ' || r.kind || ' after the backup')
        FROM {Rows} WHERE {IsRevokedAccount}
        """,
        $$"""
        UPDATE accounts a SET account = jsonb_set(account, '{tokens}', (
            SELECT jsonb_agg(CASE WHEN EXISTS (SELECT FROM {{Rows}} WHERE {{IsRevokedToken}})
                THEN token || jsonb_build_object('revoked_at', now(), 'revoked_by', 'system') ELSE token END ORDER BY number)
            FROM jsonb_array_elements(a.account -> 'tokens') WITH ORDINALITY AS tokens(token, number)))
        WHERE jsonb_array_length(account -> 'tokens') > 0
        """,
    ];

    private static Task<string> ReadInstallationIdAsync(RestoredDatabase database) => database.QueryAsync("SELECT installation_id FROM installation");
}
