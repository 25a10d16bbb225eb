using Cavra.Actors.Testing.Clouds;
using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.Bench.Features.Lab;

/// <summary>Starts each target once, sets the variables with which scripts reach it, and adds it to the inventory.</summary>
internal sealed class LabTargetStarter : IAsyncDisposable
{
    private const string DatabaseOptions = "--env prod --read-user reader --write-user writer --read-password-file password "
        + "--write-password-file password --auto-approve-reads --allow-previews";

    private readonly Dictionary<LabTarget, Task> _starts = [];
    private readonly Stack<IAsyncDisposable> _servers = [];
    private UnixSocketTcpProxy? _mariaDbProxy;

    /// <summary>If a target has failed to start, each row that needs it fails with the same error.</summary>
    internal Task EnsureStartedAsync(LabTarget target, FeatureWorkspace workspace, CancellationToken cancellationToken)
    {
        if (target == LabTarget.History)
            return RunHistorySeeder.GrowAsync(workspace, cancellationToken);
        if (!_starts.TryGetValue(target, out var start))
            _starts[target] = start = StartAsync(target, workspace, cancellationToken);
        return start;
    }

    public async ValueTask DisposeAsync()
    {
        _mariaDbProxy?.Dispose();
        foreach (var server in _servers)
            await server.DisposeAsync();
    }

    private static async Task<string> StartKubernetesAsync(FeatureLab lab)
    {
        var cluster = await RealKubernetesFixture.GetSharedAsync();
        lab.AddProgram("kubectl", Path.Combine(KubernetesPrograms.Folder!, "kubectl"));
        lab.Keys["KUBECONFIG"] = cluster.AdminKubeconfigFile;
        return """as_admin cavra kube add kube --env prod --kubeconfig "$KUBECONFIG" """;
    }

    private async Task StartAsync(LabTarget target, FeatureWorkspace workspace, CancellationToken cancellationToken)
    {
        var addToInventory = target switch
        {
            LabTarget.Host => await StartHostAsync(workspace.Lab),
            LabTarget.Postgres => await StartPostgresAsync(workspace.Lab),
            LabTarget.MariaDb => await StartMariaDbAsync(workspace.Lab),
            LabTarget.Cloud => await StartCloudAsync(workspace.Lab),
            LabTarget.Kubernetes => await StartKubernetesAsync(workspace.Lab),
            _ => "",
        };
        await workspace.RunAsync($"setup of the target {target}", addToInventory, cancellationToken);
    }

    private async Task<string> StartHostAsync(FeatureLab lab)
    {
        // A test host starts two processes for each log line, which would slow each login of the plain tool.
        var hosts = await SshHostFixture.StartAsync(new SshHostOptions("web-1") { ExtraSshdConfig = "LogLevel ERROR" });
        _servers.Push(hosts);
        var host = hosts.All[0];
        lab.Keys["SSH_CONFIG"] = hosts.SshConfigPath;
        lab.Keys["HOST_HOME"] = $"{host.Root}/home/{host.User}";
        lab.Keys["HOST_ADDRESS"] = host.Address;
        lab.Keys["HOST_KEY"] = host.HostKey;
        return $"""
            as_admin cavra credential put cred-ssh --scope prod <'{hosts.KeyFile}'
            as_admin cavra host add web-1 --address "$HOST_ADDRESS" --user deploy --env prod --key cred-ssh --host-key "$HOST_KEY"
            """;
    }

    private async Task<string> StartPostgresAsync(FeatureLab lab)
    {
        var server = await TargetPostgresServer.StartAsync();
        _servers.Push(server);
        lab.Variables["PGHOST"] = "127.0.0.1";
        lab.Variables["PGPORT"] = $"{server.Port}";
        lab.Variables["PGDATABASE"] = "postgres";
        lab.Variables["PGUSER"] = "writer";
        lab.Keys["PGPASSWORD"] = server.Password;
        return $"""
            postgres_admin -c 'ALTER SYSTEM SET fsync = on' -c 'SELECT pg_reload_conf()'
            postgres_admin <<<"CREATE ROLE reader LOGIN PASSWORD '$PGPASSWORD' IN ROLE pg_read_all_data"
            printf %s "$PGPASSWORD" >password
            as_admin cavra db add postgres --url "postgresql://127.0.0.1:$PGPORT/postgres" {DatabaseOptions}
            """;
    }

    private async Task<string> StartMariaDbAsync(FeatureLab lab)
    {
        var server = new MariaDbServer { HasDefaultSettings = true };
        _servers.Push(server);
        await server.InitializeAsync();
        _mariaDbProxy = new(server.SocketPath);
        lab.Variables["MARIADB_PORT"] = $"{_mariaDbProxy.Port}";
        lab.Keys["MYSQL_PWD"] = Guid.NewGuid().ToString("N");
        lab.Keys["MARIADB_SOCKET"] = server.SocketPath;
        return $"""
            mariadb_admin <<<"CREATE USER reader IDENTIFIED BY '$MYSQL_PWD', writer IDENTIFIED BY '$MYSQL_PWD'"
            mariadb_admin -e 'GRANT SELECT, SHOW VIEW, TRIGGER ON shop.* TO reader; GRANT SELECT, INSERT, UPDATE, DELETE ON shop.* TO writer'
            printf %s "$MYSQL_PWD" >password
            as_admin cavra db add mariadb --url "mysql://127.0.0.1:$MARIADB_PORT/shop" {DatabaseOptions}
            """;
    }

    private async Task<string> StartCloudAsync(FeatureLab lab)
    {
        var minio = new CloudServer();
        _servers.Push(minio);
        await minio.StartMinioAsync();
        await minio.CreateBucketAsync("bench");
        foreach (var program in (string[])["aws", "tofu", "mc"])
            lab.AddProgram(program, minio.CreateCommand(program).FileName);

        var login = minio.CreateCommand("aws").Environment;
        foreach (var name in (string[])["AWS_ENDPOINT_URL", "AWS_REGION", "AWS_EC2_METADATA_DISABLED"])
            lab.Variables[name] = login[name]!;
        foreach (var name in (string[])["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"])
            lab.Keys[name] = login[name]!;
        lab.Keys["PROVIDERS"] = Path.GetFullPath($"{minio.CreateCommand("tofu").FileName}/../../../aws-provider/plugins");
        lab.Keys["MC_HOST_minio"] = $"http://{login["AWS_ACCESS_KEY_ID"]}:{login["AWS_SECRET_ACCESS_KEY"]}@{new Uri(minio.Url).Authority}";
        return $"""
            printf %s '{CloudServer.ReadKey}' >read.key
            printf %s '{CloudServer.WriteKey}' >write.key
            as_admin cavra cloud add aws-prod --provider aws --env prod --program aws --program tofu --memory-gib 4 \
              --var "AWS_ENDPOINT_URL=$AWS_ENDPOINT_URL" --var "AWS_REGION=$AWS_REGION" --var XDG_DATA_DIRS=/usr/local/src \
              --read-key-file read.key --write-key-file write.key
            """;
    }
}
