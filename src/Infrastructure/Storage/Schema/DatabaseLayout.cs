using System.Text.RegularExpressions;
using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>The schema that contains an instance's tables, and the two roles that access them.</summary>
/// <param name="WriterRole">The role that commits changes for all tenants.</param>
/// <param name="ReaderRole">The role that reads on behalf of one tenant.</param>
internal sealed partial record DatabaseLayout(string Schema, string WriterRole, string ReaderRole)
{
    internal const string PublicSchema = "public";

    /// <summary>Whether large tables are missing indexes that must be built in the background.</summary>
    internal bool HasMissingIndexes { get; init; }

    /// <summary>The layout of an instance that does not share its PostgreSQL server with another.</summary>
    internal static DatabaseLayout Default { get; } = new(PublicSchema, "cavra_writer", "cavra_app");

    /// <summary>Returns the SQL that sets a new connection's role and search path, or an empty string if the defaults are correct.</summary>
    internal string BuildConnectionSetupSql(string? role)
        => (role is null ? "" : $"SET ROLE {QuoteIdentifier(role)};")
            + (Schema == PublicSchema ? "" : $"SET search_path = {QuoteIdentifier(Schema)};");

    /// <summary>
    /// Replaces the default role names in a migration with this layout's roles. Released migrations use the default names and are never
    /// edited.
    /// </summary>
    internal string SubstituteRoleNames(string sql)
        => WriterRole == Default.WriterRole && ReaderRole == Default.ReaderRole
            ? sql
            : DefaultRoleNameRegex().Replace(sql, m => m.Value == Default.WriterRole ? WriterRole : ReaderRole);

    internal static string QuoteIdentifier(string name) => new NpgsqlCommandBuilder().QuoteIdentifier(name);

    [GeneratedRegex(@"\bcavra_(writer|app)\b", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex DefaultRoleNameRegex();
}
