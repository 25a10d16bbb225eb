using System.Collections.Frozen;
using System.Data.Common;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Proposals;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Proposals;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Storage.People;

/// <summary>Reads built-in users without their credentials, also on servers that sign nobody in.</summary>
public sealed class BuiltInUserStore(PostgresStorage storage) : IRegistryReader<BuiltInUser>
{
    private const string Columns = """
        user_name, display_name, roles, groups, invited_by, is_invitation_due, is_unconfirmed, provider_issuer, provider_subject, version,
        disabled_at IS NOT NULL, enrolled_at IS NOT NULL, team_of_two
        """;

    private static readonly string RevisionSql = DatabaseExecutor.BuildRevisionSql($"row({Columns})::text");

    public IProposalStore<UserProposal> Proposals { get; } = new ProposalStore<UserProposal>(storage.Database, "user_proposals");

    public Task<IReadOnlyDictionary<TenantId, long>> GetRevisionsAsync(CancellationToken cancellationToken) =>
        storage.Database.QueryRevisionsAsync($"SELECT tenant_id, {RevisionSql} FROM user_accounts GROUP BY tenant_id", cancellationToken);

    public async Task<Registry<BuiltInUser>> LoadRegistryAsync(TenantId tenant, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(
            $"SELECT {Columns}, (SELECT {RevisionSql} FROM user_accounts WHERE tenant_id = $1) FROM user_accounts WHERE tenant_id = $1",
            tenant.Value);
        var rows = await storage.Database.QueryAsSystemAsync(
            command, DatabaseExecutor.CreateListReader(row => (User: ReadUser(row), Revision: row.GetInt64(13))), cancellationToken);
        var revision = rows.Count == 0 ? 0 : rows[0].Revision;
        return new(tenant, revision, rows.ToFrozenDictionary(row => row.User.Name, row => row.User, StringComparer.Ordinal));
    }

    /// <summary>Writes an audit entry and its notification in one transaction.</summary>
    public Task AnnounceAsync(AuditEntry entry, OutboxRow notification) =>
        new FencedWriter(storage.Database).TrySaveAsync(entry.Tenant.Value, "SELECT 1", [], [entry], outbox: [notification]);

    private static BuiltInUser ReadUser(DbDataReader row) => new()
    {
        Name = row.GetString(0),
        DisplayName = row.GetValue(1) as string,
        Roles = [.. row.GetFieldValue<string[]>(2)],
        Groups = [.. row.GetFieldValue<string[]>(3)],
        InvitedBy = row.GetValue(4) as string,
        IsInvitationDue = row.GetBoolean(5),
        IsUnconfirmed = row.GetBoolean(6),
        ProviderIssuer = row.GetValue(7) as string,
        ProviderSubject = row.GetValue(8) as string,
        Version = row.GetInt64(9),
        TeamOfTwo = row.GetBoolean(12),
        State = GetState(isDisabled: row.GetBoolean(10), isEnrolled: row.GetBoolean(11)),
    };

    private static UserState GetState(bool isDisabled, bool isEnrolled)
    {
        if (isDisabled) return UserState.Disabled;
        return isEnrolled ? UserState.Active : UserState.Invited;
    }
}
