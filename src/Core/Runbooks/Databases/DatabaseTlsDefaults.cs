using System.Net;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Keeps a prod database on another machine from falling back to plain text, unless its URL says that it may.</summary>
public static class DatabaseTlsDefaults
{
    /// <summary>Returns the database to save. A stored entry that lacks a choice keeps working until it moves to another server.</summary>
    /// <param name="stored">The entry that <paramref name="saved"/> replaces, if any.</param>
    public static InventoryDatabase Apply(InventoryDatabase? stored, InventoryDatabase saved)
    {
        if (!LacksChoice(saved) || (stored is not null && LacksChoice(stored) && IsSameServer(stored, saved)))
            return saved;
        var url = saved.Url.TrimEnd('?', '&');
        var separator = url.Contains('?', StringComparison.Ordinal) ? '&' : '?';
        return saved with { Url = $"{url}{separator}sslmode=require" };
    }

    // A CA already makes the worker verify the server.
    private static bool LacksChoice(InventoryDatabase database) =>
        database is { Environment: TargetEnvironment.Prod, CertificateAuthority: null }
        && !IsLoopback(new Uri(database.Url).IdnHost)
        && SqlUrlOptions.Parse(database.Url, database.GetEngine(), out _) is { IsTlsChosen: false };

    // Behind a jump host, SSH encrypts the whole way to that host's loopback address.
    private static bool IsLoopback(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase) || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    private static bool IsSameServer(InventoryDatabase first, InventoryDatabase second) =>
        first.JumpHost == second.JumpHost && new Uri(first.Url).Authority == new Uri(second.Url).Authority;
}
