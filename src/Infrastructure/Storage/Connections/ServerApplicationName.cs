using Cavra.Actors.Installation.Runtime;
using Cavra.Actors.Operations;

namespace Cavra.Actors.Storage.Connections;

/// <summary>
/// A server states its data format, release and name as the application name of its connections, so that it is visible in
/// <c>pg_stat_activity</c> for as long as it can write.
/// </summary>
internal static class ServerApplicationName
{
    /// <summary>Selects the application name of each connected server.</summary>
    public const string SelectAllSql = """
        SELECT DISTINCT application_name FROM pg_stat_activity
        WHERE datname = current_database() AND application_name ~ '^cavra/[0-9]{1,9} [^ ]+ ' ORDER BY 1
        """;

    private const string Prefix = "cavra/";
    private const int MaxLength = 63;

    public static string Format(string serverName)
    {
        var name = $"{Prefix}{FormatLevel.Newest} {ProductVersion.Number} {serverName}";
        return name.Length <= MaxLength ? name : name[..MaxLength];
    }

    /// <summary>Parses a name that <see cref="SelectAllSql"/> has returned.</summary>
    public static FormatMember Parse(string applicationName)
    {
        var parts = applicationName.Split(' ', 3);
        return new("host", parts[2], parts[1], int.Parse(parts[0].AsSpan(Prefix.Length), CultureInfo.InvariantCulture));
    }
}
