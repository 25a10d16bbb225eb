using System.CommandLine;
using Cavra.Actors.Cli.Policy;

namespace Cavra.Actors.Cli.Setup;

/// <summary>The options of <c>cavra setup</c>. Each question has one.</summary>
internal sealed class SetupOptions
{
    internal Option<string?> HostName { get; } = Define("--host-name", "NAME", "Name at which users and workers reach this server");

    internal Option<string?> Port { get; } = Define("--port", "PORT", "HTTPS port (default: 443, or 9443 with --public-url)");

    internal Option<string?> PublicUrl { get; } = Define("--public-url", "URL", "URL of a proxy or load balancer in front of the server");

    internal Option<string?> Certificate { get; } = Define("--cert", "FILE", "Certificate and its intermediate CAs in PEM (default: certbot's, or a generated one)");

    internal Option<string?> Key { get; } = Define("--key", "FILE", "Private key of the certificate (PEM)");

    internal Option<bool> GenerateCertificate { get; } = new("--generate-cert") { Description = "Generate a certificate for a trial" };

    internal Option<string?> Issuer { get; } = Define("--issuer", "URL", "Issuer URL of an identity provider (default: built-in accounts)");

    internal Option<string?> IssuerCa { get; } = Define("--issuer-ca", "FILE", "Private CA of the identity provider (PEM)");

    internal Option<string?> Provider { get; } = Define("--provider", "NAME", "Kind of identity provider (default: detected)")
        .AcceptOnlyFromAmong(IdentityProviderProfile.Kinds);

    internal Option<string?> ClientId { get; } = Define("--client-id", "ID", "Client ID of the console (default: cavra-console)");

    internal Option<string?> ClientSecretFile { get; } = Define("--client-secret-file", "FILE", "Client secret of the console, or - for standard input");

    internal Option<string?> CliClientId { get; } = Define("--cli-client-id", "ID", "Client ID of the CLI (default: cavra-cli)");

    internal Option<string?> CliSecretFile { get; } = Define("--cli-secret-file", "FILE", "Public secret of Google's desktop client");

    internal Option<string[]> Admins { get; } = new("--admin")
    {
        Description = "Email address, user name or subject of an admin. Repeat it for each admin",
        HelpName = "USER",
    };

    internal Option<bool> SinglePerson { get; } = new("--single-person") { Description = "Create an installation whose only admin confirms their own changes" };

    internal Option<bool> TeamOfTwo { get; } = new("--team-of-two") { Description = "With two admins, let the requester's confirmation be one of two approvals" };

    internal Option<string?> Tenant { get; } = Define("--tenant", "TENANT", "Tenant of all users (default: default)");

    internal Option<string?> Preset { get; } = Define("--preset", "PRESET", "Policy preset: team (default) or strict").AcceptOnlyFromAmong(PolicyPresetCommand.Names);

    internal Option<string?> DatabaseFile { get; } = Define("--database-file", "FILE", "URL or connection string of an existing database, or - for standard input");

    internal Option<bool> InstallPostgres { get; } = new("--install-postgresql") { Description = "Install PostgreSQL if it is missing" };

    internal Option<string?> Environments { get; } = Define("--env", "LIST", "Environments of new workers (default: dev,staging,prod)");

    internal Option<bool> NoLocalWorker { get; } = new("--no-local-worker") { Description = "Do not add a worker on this machine" };

    internal Option<string?> RemoteWorker { get; } = Define("--remote-worker", "NAME", "Print a join token for a worker on another machine");

    internal Option<bool> NoLogin { get; } = new("--no-login") { Description = "Do not log in afterward" };

    internal Option<bool> Force { get; } = new("--force") { Description = "Change a manual installation, the tenant, the database, or the host name of built-in accounts" };

    internal Option<string?> AddServer { get; } = Define("--add-server", "ADDRESS", "Print a token with which that machine joins this server in a cluster");

    internal Option<string?> RemoveServer { get; } = Define("--remove-server", "ADDRESS", "Remove a stopped or lost server from the cluster");

    internal Option<string?> RedisFile { get; } = Define("--redis-file", "FILE", "With --add-server, connection string of Redis for membership (default: PostgreSQL)");

    internal Option<bool> Join { get; } = new("--join") { Description = "Join a cluster with a token from --add-server, pasted or on standard input" };

    internal IEnumerable<Option<string?>> ForProvider => [Issuer, IssuerCa, Provider, ClientId, ClientSecretFile, CliClientId, CliSecretFile];

    internal IEnumerable<Option> All =>
    [
        HostName, Port, PublicUrl, Certificate, Key, GenerateCertificate, .. ForProvider,
        Admins, SinglePerson, TeamOfTwo,
        Tenant, Preset, DatabaseFile, InstallPostgres, Environments, NoLocalWorker, RemoteWorker, NoLogin, Force,
        AddServer, RemoveServer, RedisFile, Join,
    ];

    private static Option<string?> Define(string name, string helpName, string description) =>
        new(name) { Description = description, HelpName = helpName };
}
