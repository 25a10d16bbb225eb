using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Hosts;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Kubernetes;

/// <summary>Implements <c>cavra kube add</c>. The kubeconfig is read locally, and only one context's settings are sent to the server.</summary>
internal sealed class KubeAddCommand
{
    private const int MaxReferencedFileBytes = 64 * 1024;

    private readonly Argument<string> _name = KubeCommands.Resource.CreateNameArgument();
    private readonly Option<string?> _environment = HostCommands.CreateEnvironmentOption("Environment that the cluster belongs to");
    private readonly Option<string?> _kubeconfig = new("--kubeconfig")
    {
        Description = "Kubeconfig file that provides the API server URL, CA certificate, default namespace and credential (use - for standard input)",
        HelpName = "FILE",
    };
    private readonly Option<string?> _context = new("--kube-context")
    {
        Description = "Context in the kubeconfig (default: its current context)",
        HelpName = "NAME",
    };
    private readonly Option<bool> _credentialStdin = new("--credential-stdin")
    {
        Description = "Read a token, or a PEM client certificate and key, from standard input instead of from the kubeconfig",
    };
    private readonly Option<string?> _credential = new("--credential")
    {
        Description = "Use a credential saved in Cavra (including a Vault credential) instead of the kubeconfig's credential",
        HelpName = "ID",
    };
    private readonly Option<bool> _workerAccount = new("--worker-account")
    {
        Description = "Use the service account of a worker that runs in the cluster, instead of a kubeconfig",
    };
    private readonly Option<string[]> _namespaces = new("--namespace")
    {
        Description = "Limit steps to this namespace (repeatable; default: all namespaces)",
        HelpName = "NAME",
    };
    private readonly Option<string?> _defaultNamespace = new("--default-namespace")
    {
        Description = "Namespace for commands that do not specify one (default: the context's namespace, or the first allowed namespace)",
        HelpName = "NAME",
    };
    private readonly Option<string[]> _labels = new("--label", "-l")
    {
        Description = "Cluster label, such as tier=payments, that you can refer to in policy requirements (repeatable)",
        HelpName = "KEY=VALUE",
    };
    private readonly Option<bool> _impersonate = new("--impersonate")
    {
        Description = "Impersonate the user who started the run, so that the cluster's audit log shows the user, run and ticket (see `cavra kube rbac --impersonate`)",
    };
    private readonly Option<bool> _helmSecrets = new("--allow-helm-secrets")
    {
        Description = "Allow read-only steps, such as `helm list`, to access the Secrets in which Helm stores each release and its values",
    };
    private readonly Option<bool> _replace = new("--replace") { Description = "Replace the cluster if one with this name already exists" };

    internal static Command Create(CliContext context) => new KubeAddCommand().BuildCommand(context);

    internal Command BuildCommand(CliContext context)
    {
        _environment.Required = true;
        var command = new Command("add", "Add a Kubernetes cluster to the inventory")
        {
            _name, _environment, _kubeconfig, _context, _credentialStdin, _credential, _workerAccount, _namespaces, _defaultNamespace, _labels,
            _impersonate, _helmSecrets, _replace,
        };
        command.Validators.Add(result => ValidateConnectionOptions(result, isRequired: true));
        return command.WithApiHandler(context, "admin", AddClusterAsync);
    }

    internal void ValidateConnectionOptions(CommandResult result, bool isRequired)
    {
        Option[] connectionOptions = [_kubeconfig, _context, _credential];
        var readsStdin = result.GetValue(_credentialStdin);
        if (result.GetValue(_workerAccount) && (readsStdin || connectionOptions.Any(option => result.GetResult(option) is not null)))
            result.AddError("--worker-account cannot be combined with a kubeconfig or a credential.");
        else if (isRequired && !result.GetValue(_workerAccount) && result.GetResult(_kubeconfig) is null)
            result.AddError("Specify --kubeconfig FILE or --worker-account.");
        else if (result.GetResult(_context) is not null && result.GetResult(_kubeconfig) is null)
            result.AddError("--kube-context requires --kubeconfig FILE.");
        else if (readsStdin && (result.GetResult(_credential) is not null || result.GetResult(_kubeconfig)?.Tokens is [{ Value: "-" }]))
            result.AddError("--credential-stdin cannot be combined with --credential or with --kubeconfig -.");
    }

    internal static async Task StoreSecretAsync(ApiCommandContext call, string cluster, string environment, string secret)
    {
        using var body = new ByteArrayContent(Encoding.UTF8.GetBytes(secret));
        body.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
        await call.Api.SendAsync(HttpMethod.Put, KubeCommands.GetCredentialPath(cluster, environment), body, call.CancellationToken);
    }

    private async Task<int> AddClusterAsync(ApiCommandContext call)
    {
        var (cluster, secret) = await ReadSettingsAsync(call);
        // Validate everything before the credential is stored, so that a mistake does not replace the credential of a working cluster.
        if (KubeClusterFieldDefinitions.Kind.Validate(cluster).ToList() is [_, ..] problems)
            throw new CliFailureException(string.Join("; ", problems.Select(p => $"{p.Field}: {p.Message}")), ExitCodes.Usage);
        var path = KubeCommands.Resource.GetResourcePath(cluster.Name);
        var existing = await FindClusterAsync(call, path);
        if (existing is not null && !call.GetValue(_replace))
            throw new CliFailureException($"there is already a cluster named {cluster.Name}. To change it, add --replace.");
        if (secret is not null) await StoreSecretAsync(call, cluster.Name, cluster.Environment.ToWireName(), secret);

        var version = existing?.GetProperty("version").GetInt64() ?? 0;
        var stored = await call.Api.PutAsync(path, json => WriteRequest(json, cluster, version), call.CancellationToken);
        call.Printer.PrintResponse(stored, () => KubeCommands.PrintCluster(call, stored));
        if (existing is { } former) await KubeCommands.DeleteOwnCredentialAsync(call, former);
        if (cluster.WorkerAccount)
            call.Printer.PrintStatus($"start the worker in the cluster with: --capabilities {KubernetesCluster.GetWorkerAccountCapability(cluster.Name)}");
        call.Printer.PrintStatus($"to test the connection: {call.Context.CommandName} kube check {cluster.Name}");
        return ExitCodes.Ok;
    }

    private static async Task<JsonElement?> FindClusterAsync(ApiCommandContext call, string path)
    {
        try
        {
            return await call.Api.GetAsync(path, call.CancellationToken);
        }
        catch (CliFailureException error) when (error.Code == "not_found")
        {
            return null;
        }
    }

    /// <summary>Returns the cluster, and the credential to store for it, if any.</summary>
    private Task<(KubernetesCluster Cluster, string? Secret)> ReadSettingsAsync(ApiCommandContext call)
    {
        ImmutableArray<string> namespaces =
            [.. (call.GetValue(_namespaces) ?? []).SelectMany(list => list.Split(',')).Distinct(StringComparer.Ordinal)];
        var cluster = new KubernetesCluster
        {
            Name = call.GetValue(_name),
            Environment = Enum.Parse<TargetEnvironment>(call.GetValue(_environment)!, ignoreCase: true),
            Server = KubernetesCluster.InClusterServer,
            Namespaces = namespaces,
            DefaultNamespace = call.GetValue(_defaultNamespace) ?? namespaces.FirstOrDefault(KubernetesCluster.IsValidNamespace) ?? "default",
            Labels = ParseLabels(call.GetValue(_labels) ?? []),
            Impersonate = call.GetValue(_impersonate),
            AllowHelmSecrets = call.GetValue(_helmSecrets),
        };
        return ReadConnectionAsync(call, cluster);
    }

    /// <summary>Returns the cluster with the connection settings of <c>--kubeconfig</c>, and the credential to store for it, if any.</summary>
    internal async Task<(KubernetesCluster Cluster, string? Secret)> ReadConnectionAsync(ApiCommandContext call, KubernetesCluster cluster)
    {
        if (call.GetValue(_kubeconfig) is not { } file)
            return (cluster, null);
        var bytes = await UserTextFileReader.ReadBytesAsync(call.Context, file, KubeconfigReader.MaxBytes, "4 MiB", call.CancellationToken);
        var folder = Path.GetDirectoryName(Path.GetFullPath(file, call.Context.CurrentDirectory))!;
        try
        {
            var config = new KubeconfigReader(
                Encoding.UTF8.GetString(UserTextFileReader.ConvertToUtf8(file, bytes)), call.GetValue(_context), path => ReadFile(path, folder));
            var secret = call.GetValue(_credential) is not null ? null
                : call.GetValue(_credentialStdin) ? await ReadStdinAsync(call) : config.ReadCredential();
            var contextNamespace = config.Namespace is { } name && (cluster.Namespaces.IsEmpty || cluster.Namespaces.Contains(name)) ? name : null;
            return (cluster with
            {
                Server = config.Server.TrimEnd('/'),
                CertificateAuthority = config.ReadCertificateAuthority(),
                TlsServerName = config.TlsServerName,
                Credential = call.GetValue(_credential) ?? KubeCommands.GetOwnCredentialId(cluster.Name),
                DefaultNamespace = call.GetValue(_defaultNamespace) ?? contextNamespace ?? cluster.DefaultNamespace,
            }, secret is null ? null : ValidateSecret(secret));
        }
        catch (KubeconfigException error)
        {
            throw new CliFailureException($"{file}: {error.Message}", ExitCodes.Usage);
        }
    }

    private static ImmutableSortedDictionary<string, string> ParseLabels(string[] labels)
    {
        var pairs = labels.Select(label => label.Split('=', 2)).ToList();
        return pairs.Find(pair => pair.Length < 2) is { } invalid
            ? throw new CliFailureException($"--label {invalid[0]} must have the format KEY=VALUE, such as tier=payments.", ExitCodes.Usage)
            : pairs.DistinctBy(pair => pair[0], StringComparer.Ordinal).ToImmutableSortedDictionary(p => p[0], p => p[1], StringComparer.Ordinal);
    }

    private static string ReadFile(string path, string folder)
    {
        try
        {
            using var reader = new StreamReader(Path.GetFullPath(path, folder));
            var buffer = new char[MaxReferencedFileBytes + 1];
            var length = reader.ReadBlock(buffer);
            return length <= MaxReferencedFileBytes ? new string(buffer, 0, length) : throw new KubeconfigException($"{path} is larger than 64 KiB.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new KubeconfigException($"The kubeconfig refers to a file that cannot be read. {error.Message}");
        }
    }

    internal static async Task<string> ReadStdinAsync(ApiCommandContext call) => call.Context.CanPrompt
        ? throw new CliFailureException(
            "--credential-stdin does not read from a terminal, because the token would be visible. Pipe the token to this command, or redirect it from a file.", ExitCodes.Usage)
        : Encoding.UTF8.GetString(await UserTextFileReader.ReadBytesAsync(
            call.Context, "-", SecretBuffer.MaxSecretBytes, $"{SecretBuffer.MaxSecretBytes} bytes", call.CancellationToken));

    /// <summary>Returns the secret as it is stored, or throws if a worker could not use it.</summary>
    internal static string ValidateSecret(string secret)
    {
        secret = secret.Trim();
        if (!secret.Contains("-----BEGIN ", StringComparison.Ordinal))
            return secret.Length > 0 && secret.All(c => c is > ' ' and <= '~') ? secret : throw new CliFailureException(
                secret.Length == 0 ? "the token is empty." : "the token contains spaces or unprintable characters. Pass only the token itself.",
                ExitCodes.Usage);
        try
        {
            X509Certificate2.CreateFromPem(secret, secret).Dispose();
            return secret + "\n";
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            throw new CliFailureException("the client certificate needs its matching, unencrypted private key in PEM format.", ExitCodes.Usage);
        }
    }

    private static void WriteRequest(Utf8JsonWriter json, KubernetesCluster cluster, long version)
    {
        json.WriteString("environment", cluster.Environment.ToWireName());
        json.WriteBoolean("worker_account", cluster.WorkerAccount);
        json.WriteString("server", cluster.Server);
        json.WriteString("certificate_authority", cluster.CertificateAuthority);
        json.WriteString("tls_server_name", cluster.TlsServerName);
        json.WriteString("credential", cluster.Credential);
        json.WriteString("default_namespace", cluster.DefaultNamespace);
        json.WriteStartArray("namespaces");
        foreach (var name in cluster.Namespaces) json.WriteStringValue(name);
        json.WriteEndArray();
        json.WriteStartObject("labels");
        foreach (var (key, value) in cluster.Labels) json.WriteString(key, value);
        json.WriteEndObject();
        json.WriteBoolean("impersonate", cluster.Impersonate);
        json.WriteBoolean("allow_helm_secrets", cluster.AllowHelmSecrets);
        json.WriteNumber("version", version);
    }
}
