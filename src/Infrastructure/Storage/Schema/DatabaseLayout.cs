using System.Text.RegularExpressions;
using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>Where an installation's tables are in its database, and the two roles that work on them.</summary>
/// <param name="Schema">The schema that holds the tables.</param>
/// <param name="Writer">Commits what grains decide, for every tenant.</param>
/// <param name="Reader">Reads on behalf of one tenant.</param>
internal sealed partial record DatabaseLayout(string Schema, string Writer, string Reader)
{
    internal const string PublicSchema = "public";

    /// <summary>Whether large tables lack indexes that are made while the host works.</summary>
    internal bool LacksIndexes { get; init; }

    /// <summary>What an installation has that shares its server with no other.</summary>
    internal static DatabaseLayout Usual { get; } = new(PublicSchema, "cavra_writer", "cavra_app");

    /// <summary>The statements with which a connection starts to work here; empty when the server's defaults are right.</summary>
    internal string Enter(string? role)
        => (role is null ? "" : $"SET ROLE {Quote(role)};") + (Schema == PublicSchema ? "" : $"SET search_path = {Quote(Schema)};");

    /// <summary>A migration's text for these roles. Released migrations name the usual ones and are never edited.</summary>
    internal string Adapt(string sql)
        => Writer == Usual.Writer && Reader == Usual.Reader ? sql : RoleName().Replace(sql, m => m.Value == Usual.Writer ? Writer : Reader);

    internal static string Quote(string name) => new NpgsqlCommandBuilder().QuoteIdentifier(name);

    [GeneratedRegex(@"\bcavra_(writer|app)\b", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex RoleName();
}
