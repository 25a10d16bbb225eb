using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Operations;

/// <summary>Stores which subject each Entra ID account has.</summary>
public sealed class EntraSubjectStore(PostgresStorage storage)
{
    private const string SelectSql = "SELECT subject FROM entra_subjects WHERE tenant_id = $1 AND issuer = $2 AND object_id = $3";

    private const string InsertSql =
        "INSERT INTO entra_subjects (tenant_id, issuer, object_id, subject) VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING RETURNING 1";

    public Task<string?> FindAsync(TenantId tenant, string issuer, string objectId, CancellationToken cancellationToken) =>
        storage.Database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectSql, tenant.Value, issuer, objectId),
            static async (rows, token) => await rows.ReadAsync(token) ? rows.GetString(0) : null,
            cancellationToken);

    /// <summary>Returns whether the subject has ever signed in.</summary>
    public async Task<bool> IsKnownAsync(TenantId tenant, string subject) => await storage.Subjects.FindRolesAsync(tenant, subject) is not null;

    /// <summary>Binds an account to the actor of the audit entry, unless either of them is bound already.</summary>
    public Task BindAsync(string issuer, string objectId, AuditEntry audit) => new FencedWriter(storage.Database)
        .TrySaveAsync(audit.Tenant.Value, InsertSql, [audit.Tenant.Value, issuer, objectId, audit.Actor], [audit]);
}
