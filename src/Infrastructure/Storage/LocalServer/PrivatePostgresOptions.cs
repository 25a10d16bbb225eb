namespace Cavra.Actors.Storage.LocalServer;

/// <summary>Options for creating and running the private PostgreSQL cluster.</summary>
public sealed record PrivatePostgresOptions
{
    /// <summary>The Cavra data directory. The cluster is stored in its <c>postgres</c> subdirectory.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>The name of the database in the cluster.</summary>
    public string Database { get; init; } = "cavra";

    /// <summary>
    /// The directory with the PostgreSQL server binaries. If null, the standard locations are searched and the newest version is used.
    /// </summary>
    public string? BinaryDirectory { get; init; }

    /// <summary>The maximum time to wait for the server to accept connections, including crash recovery.</summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The maximum time to wait for a fast shutdown before forcing an immediate one.</summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The maximum number of connections that the server accepts, from 20 to 1,000.</summary>
    public int MaxConnections { get; init; } = 100;

    /// <summary>
    /// Whether writes are flushed to disk. Disable only in tests: a power failure can then lose data, although a process crash cannot.
    /// </summary>
    public bool IsDurable { get; init; } = true;

    /// <summary>
    /// Whether several Cavra servers share the cluster without owning it (tests only). A shared cluster is not locked, supervised or
    /// stopped on dispose.
    /// </summary>
    public bool IsShared { get; init; }
}
