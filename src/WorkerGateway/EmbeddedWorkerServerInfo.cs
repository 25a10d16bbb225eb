using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.WorkerGateway;

/// <summary>The server process that an embedded worker runs in.</summary>
/// <param name="Name">The process's name in the cluster.</param>
/// <param name="Data">The installation's data directory.</param>
/// <param name="SecretFiles">The server's keys and certificates outside the data directory, which steps must not see.</param>
/// <param name="IsDevelopment">Whether the development issuer signs the tokens.</param>
public sealed record EmbeddedWorkerServerInfo(string Name, DataDirectory Data, ImmutableArray<string> SecretFiles, bool IsDevelopment);
