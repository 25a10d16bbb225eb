using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Cli.Backups;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Installation.Network;

namespace Cavra.Actors.Cli.Setup.Joining;

/// <summary>Implements <c>cavra setup --add-server</c>. It turns a single server into a cluster of one, and prints a join token.</summary>
internal sealed class JoinPreparer(CliContext context, ServerConfigurationFiles files)
{
    private const string AuthorityFile = "cluster/ca.crt";
    private const string AuthorityKeyFile = "cluster/ca.key";

    private bool IsClustered => files.IsClustered;

    internal async Task<int> PrepareAsync(string name, string? redis)
    {
        if (files.IsNew || files.IsManual || files.Database is not { } connectionString || files.ReadCertificateBundle() is not { } pem)
            throw CliFailureException.WithCode("installation_not_found", "this machine is not set up yet. Run `sudo cavra setup` first.", ExitCodes.Usage);
        if (IsClustered && redis is not null && redis != files.Redis)
            throw CreateAnswerError("the cluster already has a membership store. Omit --redis-file.");
        await new ServerStarter(context, files).AdoptAddressAsync();
        var (own, peer) = await FindAddressesAsync(name);
        await JoinChecks.CheckRedisAsync(redis, context.CancellationToken);
        foreach (var port in IsClustered ? [] : files.ClusterPorts)
            ServerStarter.CheckPortIsFree(own, port, "set CAVRA_CLUSTER__SILO_PORT and CAVRA_CLUSTER__GATEWAY_PORT in host.env");
        var database = DatabaseClient.FromConnectionString(context.CreateRunner(), connectionString);
        var sharer = database.IsLocal ? new LocalDatabaseSharer(context, database) : null;
        if (sharer is not null) await sharer.CheckAsync();

        if (!IsClustered) await FormClusterAsync(own, redis);
        if (sharer is not null) connectionString = await sharer.ShareAsync(own, peer);
        await new ServerStarter(context, files).StartAsync();
        var key = RandomNumberGenerator.GetBytes(JoinBundle.KeyBytes);
        var secret = await HandToServerAsync(JoinBundle.Collect(files, connectionString).Encrypt(key), peer);

        context.Report("");
        if (sharer is not null) context.Report("warning: PostgreSQL runs on this machine, so the cluster stops if this machine is lost.");
        context.Report($"On {peer}, install the same package, run `sudo cavra setup --join` and paste this token within an hour.");
        context.Report("It unlocks the installation's keys, so send it to nobody else:");
        using var certificate = X509Certificate2.CreateFromPem(pem);
        var token = new ServerJoinToken(new(own, files.HttpsPort), peer, certificate.GetCertHashString(HashAlgorithmName.SHA256), secret, key);
        await context.Out.WriteLineAsync(token.Text);
        return ExitCodes.Ok;
    }

    private static CliFailureException CreateAnswerError(string message) => CliFailureException.WithCode("answer_invalid", message, ExitCodes.Usage);

    private async Task<(IPAddress Own, IPAddress Peer)> FindAddressesAsync(string name)
    {
        try
        {
            var peer = (await Dns.GetHostAddressesAsync(name, context.CancellationToken)).OrderBy(address => address.AddressFamily).First();
            var own = MachineAddress.FindSource(peer) ?? throw new SocketException((int)SocketError.NetworkUnreachable);
            if (IPAddress.IsLoopback(own) || own.Equals(peer)) throw CreateAnswerError($"'{name}' is this machine. Pass the new server's address.");
            if (!IsClustered) return (own, peer);
            return IPAddress.TryParse(files.Host["CAVRA_CLUSTER__ADDRESS"], out var configured) && !IPAddress.IsLoopback(configured)
                ? (configured, peer)
                : throw CreateAnswerError("this cluster listens only on loopback. Set CAVRA_CLUSTER__ADDRESS in host.env first.");
        }
        catch (Exception e) when (e is SocketException or ArgumentException or InvalidOperationException)
        {
            throw CreateAnswerError($"'{name}' is not an address or name that this machine can reach: {e.Message}");
        }
    }

    private async Task FormClusterAsync(IPAddress own, string? redis)
    {
        context.Report($"Making this server the first of a cluster, at {own}");
        var before = new SettingsSnapshot(files, ["host.env", "settings.json", AuthorityFile, AuthorityKeyFile]);
        try
        {
            await SaveClusterSettingsAsync(own, redis);
            await new ServerStarter(context, files).StartAsync();
        }
        catch
        {
            context.Report("That failed, so the previous settings are restored");
            await before.RestoreAsync();
            await (context with { CancellationToken = CancellationToken.None }).CreateRunner()
                .RunAsync(["sh", "-c", "systemctl reset-failed $0; systemctl restart $0", ServerStarter.ServerUnit]);
            await new ServerStarter(context, files.Reopen()).StartAsync();
            throw;
        }
    }

    private async Task SaveClusterSettingsAsync(IPAddress own, string? redis)
    {
        var (certificate, key) = ClusterCertificateIssuer.CreateAuthority(context.Time.GetUtcNow());
        await files.SaveFileAsync(AuthorityFile, certificate);
        await files.SaveFileAsync(AuthorityKeyFile, key);
        if (redis is not null) await files.SaveRedisAsync(redis);
        var host = files.Host;
        host["CAVRA_CLUSTER__MEMBERSHIP"] = redis is null ? "postgres" : "redis";
        host["CAVRA_CLUSTER__ADDRESS"] = own.ToString();
        host["CAVRA_CLUSTER__SILO_PORT"] = files.ClusterPorts[0].ToString(CultureInfo.InvariantCulture);
        host["CAVRA_CLUSTER__GATEWAY_PORT"] = files.ClusterPorts[1].ToString(CultureInfo.InvariantCulture);
        host["CAVRA_CLUSTER__TLS__CA"] = files.GetPath(AuthorityFile);
        host["CAVRA_CLUSTER__TLS__CA_KEY"] = files.GetPath(AuthorityKeyFile);
        host["CAVRA_AGENT_TLS__NAMES"] += $",{own}";
        await files.SaveHostAsync();
    }

    private async Task<string> HandToServerAsync(byte[] bundle, IPAddress peer)
    {
        using var api = new ApiClient(RootConnection.Resolve(context.WithoutLogins([])));
        var path = $"{ServerJoinProtocol.PreparePath}?address={Uri.EscapeDataString(peer.ToString())}&tenant={Uri.EscapeDataString(files.Tenant!)}";
        using var body = new ByteArrayContent(bundle) { Headers = { ContentType = new("application/octet-stream") } };
        return Encoding.ASCII.GetString(await api.SendForBytesAsync(new(HttpMethod.Post, path) { Body = body }, context.CancellationToken));
    }
}
