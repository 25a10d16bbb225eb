using System.Text.RegularExpressions;
using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>The schema that contains an instance's tables, and the two roles that access them.</summary>
/// <param name="Writer">The role that commits changes for all tenants.</param>
/// <param name="Reader">The role that reads on behalf of one tenant.</param>
internal sealed partial record DatabaseLayout(string Schema, string Writer, string Reader)
{
    internal const string PublicSchema = "public";

    /// <summary>Whether large tables are missing indexes that must be built in the background.</summary>
    internal bool LacksIndexes { get; init; }

    /// <summary>The layout of an instance that does not share its PostgreSQL server with another.</summary>
    internal static DatabaseLayout Usual { get; } = new(PublicSchema, "cavra_writer", "cavra_app");

    /// <summary>Returns the SQL that sets a new connection's role and search path, or an empty string if the defaults are correct.</summary>
    internal string Enter(string? role)
        => (role is null ? "" : $"SET ROLE {Quote(role)};") + (Schema == PublicSchema ? "" : $"SET search_path = {Quote(Schema)};");

    /// <summary>
    /// Replaces the default role names in a migration with this layout's roles. Released migrations use the default names and are never
    /// edited.
    /// </summary>
    internal string Adapt(string sql)
        => Writer == Usual.Writer && Reader == Usual.Reader ? sql : RoleName().Replace(sql, m => m.Value == Usual.Writer ? Writer : Reader);

    internal static string Quote(string name) => new NpgsqlCommandBuilder().QuoteIdentifier(name);

    [GeneratedRegex(@"\bcavra_(writer|app)\b", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex RoleName();
}
