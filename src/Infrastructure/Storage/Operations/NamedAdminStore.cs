using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Operations;

/// <summary>Stores which identity each configured admin name belongs to.</summary>
public sealed class NamedAdminStore
{
    private readonly DatabaseExecutor _database;

    internal NamedAdminStore(DatabaseExecutor database) => _database = database;

    /// <summary>Returns the subject that the name is bound to. An unbound name is first bound to this subject, with the audit entry.</summary>
    public async Task<string?> GetOrBindAsync(string issuer, string name, string subject, AuditEntry audit, CancellationToken cancellationToken)
    {
        if (await FindSubjectAsync(issuer, name, cancellationToken) is { } bound) return bound;
        await new FencedWriter(_database).TrySaveAsync(
            audit.Tenant.Value, "INSERT INTO named_admins (issuer, name, subject) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING RETURNING 1",
            [issuer, name, subject], [audit]);
        return await FindSubjectAsync(issuer, name, cancellationToken);
    }

    private Task<string?> FindSubjectAsync(string issuer, string name, CancellationToken cancellationToken) => _database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand("SELECT subject FROM named_admins WHERE issuer = $1 AND name = $2", issuer, name),
        static async (rows, token) => await rows.ReadAsync(token) ? rows.GetString(0) : null,
        cancellationToken);
}
