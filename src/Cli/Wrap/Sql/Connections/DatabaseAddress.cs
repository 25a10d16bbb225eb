using System.Net;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Cli.Wrap.Sql.Connections;

/// <summary>Where the real client would connect.</summary>
/// <param name="Host">The host name or address, or <c>localhost</c> for a Unix socket.</param>
/// <param name="Port">Null for a Unix socket whose path does not tell the server's port.</param>
/// <param name="Name">The database, or null if the call names none.</param>
internal sealed record DatabaseAddress(SqlEngine Engine, string Host, int? Port, string? Name)
{
    internal const string LocalHost = "localhost";

    /// <summary>The database that the client opens if the call names none.</summary>
    internal string? DefaultName { get; init; }

    internal bool IsLoopback => Host.Equals(LocalHost, StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(Host, out var address) && (IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any)));

    /// <summary>Returns the address of a database of the inventory, or null if its engine is unknown.</summary>
    internal static DatabaseAddress? FromUrl(string text)
    {
        if (SqlEngines.FindByUrl(text) is not { } engine || !Uri.TryCreate(text, UriKind.Absolute, out var url))
            return null;
        var port = url.Port > 0 ? url.Port : engine.DefaultPort;
        return new(engine, url.Host.Trim('[', ']'), port, Uri.UnescapeDataString(url.AbsolutePath.TrimStart('/')));
    }

    /// <exception cref="CliFailureException">The text is no port.</exception>
    internal static int ParsePort(string? text, SqlEngine engine)
    {
        if (string.IsNullOrEmpty(text))
            return engine.DefaultPort;
        return ushort.TryParse(text, CultureInfo.InvariantCulture, out var port)
            ? port
            : throw new CliFailureException("the port must be one number, so nothing was sent.");
    }

    internal bool HasServerOf(DatabaseAddress other) =>
        Port == other.Port && (Host.Equals(other.Host, StringComparison.OrdinalIgnoreCase) || (IsLoopback && other.IsLoopback));

    public override string ToString() => FormattableString.Invariant($"{Host}:{Port}/{Name ?? DefaultName}").TrimEnd('/');
}
