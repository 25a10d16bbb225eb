namespace Cavra.Actors.Cli.Backups;

/// <summary>Lists what has access or is active in a restored database. Any of it may have been revoked or finished after the backup.</summary>
internal static class RestoreReviewReader
{
    private static readonly (string Table, string Heading, string Sql)[] Sections =
    [
        ("user_accounts", "People, with their earlier roles, passwords and passkeys (cavra user)", """
            SELECT format('%s (tenant %s): %s', user_name, tenant_id, array_to_string(roles || groups, ', '))
            FROM user_accounts WHERE disabled_at IS NULL ORDER BY tenant_id, user_name
            """),
        ("single_person", "Single-person mode, until you add a second admin",
            "SELECT format('%s (tenant %s)', owner, tenant_id) FROM single_person WHERE ended_at IS NULL"),
        ("accounts", "Service accounts and their valid tokens (cavra account)", """
            SELECT format('%s (tenant %s): %s', name, tenant_id, coalesce((
                SELECT string_agg(token ->> 'id', ', ') FROM jsonb_array_elements(account -> 'tokens') token
                WHERE token ->> 'revoked_at' IS NULL AND (token ->> 'expires_at')::timestamptz > now()), 'none'))
            FROM accounts WHERE account ->> 'enabled' IS DISTINCT FROM 'false' ORDER BY tenant_id, name
            """),
        ("hooks", "Webhooks, with their earlier secrets (cavra hook)",
            "SELECT format('%s (tenant %s)', name, tenant_id) FROM hooks ORDER BY tenant_id, name"),
        ("agent_workers", "Workers; any that joined after the backup can also connect (cavra worker)",
            "SELECT worker_id FROM agent_workers WHERE NOT in_process ORDER BY worker_id"),
        ("execution_sessions", "Runs that are active again, and may repeat steps (cavra run)", """
            SELECT format('%s (tenant %s): %s for %s, %s', session_id, tenant_id, runbook_id, ticket_id, replace(state, '_', ' '))
            FROM execution_sessions WHERE live ORDER BY session_id
            """),
    ];

    internal static async Task<List<string>> ReadLinesAsync(RestoredDatabase database)
    {
        List<string> lines = [];
        foreach (var (_, heading, sql) in Sections.Where(section => database.Has(section.Table)))
        {
            var rows = await database.ListAsync(sql);
            if (rows.Length > 0) lines.AddRange([$"  {heading}", .. rows.Select(row => "    " + row)]);
        }

        if (lines.Count > 0) lines.Insert(0, "Review what the backup brings back:");
        return lines;
    }
}
