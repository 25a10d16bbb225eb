using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Wire;
using ClusterModel = Cavra.Actors.Client.Models.KubernetesCluster;
using KubernetesClusterRequest = Cavra.Actors.Client.Models.KubernetesClusterRequest;

namespace Cavra.Actors.Cli.Kubernetes;

/// <summary>Implements <c>cavra kube add</c>. The kubeconfig is read locally, and only one context's settings are sent to the server.</summary>
internal sealed class KubeAddCommand
{
    private const int MaxReferencedFileBytes = 64 * 1024;

    private readonly Argument<string> _name = KubeCommands.Resource.CreateNameArgument();
    private readonly TargetOptions<KubernetesCluster> _settings = new(KubeClusterFieldDefinitions.Schema, "tier=payments");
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
    private readonly Option<bool> _replace = new("--replace") { Description = "Replace the cluster if one with this name already exists" };

    private Option<string?> CredentialOption => _settings.Get<string?>(KubeClusterFieldDefinitions.Credential);

    private Option<bool> WorkerAccountOption => _settings.Get<bool>(KubeClusterFieldDefinitions.WorkerAccount);

    private Option<string?> DefaultNamespaceOption => _settings.Get<string?>(KubeClusterFieldDefinitions.DefaultNamespace);

    internal static Command Create(CliContext context) => new KubeAddCommand().BuildCommand(context);

    internal Command BuildCommand(CliContext context)
    {
        var command = new Command("add", "Add a Kubernetes cluster to the inventory") { _name };
        var settings = _settings.All.ToLookup(option => option.Required);
        Option[] options = [.. settings[true], _kubeconfig, _context, _credentialStdin, .. settings[false], _replace];
        foreach (var option in options) command.Add(option);
        command.Validators.Add(result => ValidateConnectionOptions(result, isRequired: true));
        return command.WithApiHandler(context, "admin", AddClusterAsync);
    }

    internal void ValidateConnectionOptions(CommandResult result, bool isRequired)
    {
        Option[] connectionOptions = [_kubeconfig, _context, CredentialOption];
        var readsStdin = result.GetValue(_credentialStdin);
        if (result.GetValue(WorkerAccountOption) && (readsStdin || connectionOptions.Any(option => result.GetResult(option) is not null)))
            result.AddError("--worker-account cannot be combined with a kubeconfig or a credential.");
        else if (isRequired && !result.GetValue(WorkerAccountOption) && result.GetResult(_kubeconfig) is null)
            result.AddError("Specify --kubeconfig FILE or --worker-account.");
        else if (result.GetResult(_context) is not null && result.GetResult(_kubeconfig) is null)
            result.AddError("--kube-context requires --kubeconfig FILE.");
        else if (readsStdin && (result.GetResult(CredentialOption) is not null || result.GetResult(_kubeconfig)?.Tokens is [{ Value: "-" }]))
            result.AddError("--credential-stdin cannot be combined with --credential or with --kubeconfig -.");
    }

    internal static async Task StoreSecretAsync(ApiCommandContext call, string cluster, string environment, string secret)
    {
        using var body = new ByteArrayContent(Encoding.UTF8.GetBytes(secret));
        body.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
        await call.Client.Credentials[KubeCommands.GetOwnCredentialId(cluster)].PutAsync(body, new() { Scope = environment }, call.CancellationToken);
    }

    private async Task<int> AddClusterAsync(ApiCommandContext call)
    {
        var (cluster, secret) = await ReadSettingsAsync(call);
        // Validate everything before the credential is stored, so that a mistake does not replace the credential of a working cluster.
        if (KubeClusterFieldDefinitions.Schema.Validate(cluster).ToList() is [_, ..] problems)
            throw new CliFailureException(string.Join("; ", problems.Select(p => $"{p.Field}: {p.Message}")), ExitCodes.Usage);
        var existing = await FindClusterAsync(call, cluster.Name);
        if (existing is not null && !call.GetValue(_replace))
            throw new CliFailureException($"there is already a cluster named {cluster.Name}. To change it, add --replace.");
        if (!cluster.AllowHelmSecrets && call.IsInteractive)
            cluster = cluster with { AllowHelmSecrets = await KubeReadinessPrinter.AskAboutHelmAsync(call) };
        if (secret is not null) await StoreSecretAsync(call, cluster.Name, cluster.Environment.ToWireName(), secret);

        var request = TargetApiConverter.CreateRequest<KubernetesClusterRequest>(
            TargetApiConverter.ListValues(KubeClusterFieldDefinitions.Schema.WritableFields, cluster));
        request.Version = existing?.Version ?? 0;
        var stored = await call.Client.KubeClusters[cluster.Name].PutAsync(request, call.CancellationToken);
        call.Printer.PrintResponse(stored, () => KubeCommands.PrintCluster(call, stored));
        if (existing is { } former) await KubeCommands.DeleteOwnCredentialAsync(call, former);
        if (cluster.WorkerAccount)
            call.Printer.PrintStatus($"start the worker in the cluster with: --capabilities {KubernetesCluster.GetWorkerAccountCapability(cluster.Name)}");
        KubeReadinessPrinter.Print(call, cluster);

        // A cluster's own worker can start only after this command.
        if (!call.Printer.IsJson && !cluster.WorkerAccount)
            await VersionSkewChecker.WarnAsync(call, cluster.Name);
        return ExitCodes.Ok;
    }

    private static async Task<ClusterModel?> FindClusterAsync(ApiCommandContext call, string name)
    {
        try
        {
            return await call.Client.KubeClusters[name].GetAsync(call.CancellationToken);
        }
        catch (CliFailureException error) when (error.Code == "not_found")
        {
            return null;
        }
    }

    /// <summary>Returns the cluster, and the credential to store for it, if any.</summary>
    private Task<(KubernetesCluster Cluster, string? Secret)> ReadSettingsAsync(ApiCommandContext call)
    {
        var values = _settings.ReadValues(call);
        if (values.GetValueOrDefault(KubeClusterFieldDefinitions.Namespaces.Name) is ImmutableArray<string> lists)
            values[KubeClusterFieldDefinitions.Namespaces.Name] = lists.SelectMany(list => list.Split(',')).ToImmutableArray();
        return ReadConnectionAsync(call, KubeClusterFieldDefinitions.Schema.Create(call.GetValue(_name), values));
    }

    /// <summary>Returns the cluster with the connection settings of <c>--kubeconfig</c>, and the credential to store for it, if any.</summary>
    internal async Task<(KubernetesCluster Cluster, string? Secret)> ReadConnectionAsync(ApiCommandContext call, KubernetesCluster cluster)
    {
        if (call.GetValue(_kubeconfig) is not { } file)
            return (cluster, null);
        var text = await UserTextFileReader.ReadTextAsync(call.Context, file, KubeconfigReader.MaxBytes, "4 MiB", call.CancellationToken);
        var folder = Path.GetDirectoryName(Path.GetFullPath(file, call.Context.CurrentDirectory))!;
        try
        {
            var config = new KubeconfigReader(text, call.GetValue(_context), path => ReadFile(path, folder));
            var secret = call.GetValue(CredentialOption) is not null ? null
                : call.GetValue(_credentialStdin) ? await ReadStdinAsync(call) : config.ReadCredential();
            var contextNamespace = config.Namespace is { } name && (cluster.Namespaces.IsEmpty || cluster.Namespaces.Contains(name)) ? name : null;
            return (cluster with
            {
                Server = config.Server.TrimEnd('/'),
                CertificateAuthority = config.ReadCertificateAuthority(),
                TlsServerName = config.TlsServerName,
                Credential = call.GetValue(CredentialOption) ?? KubeCommands.GetOwnCredentialId(cluster.Name),
                DefaultNamespace = call.GetValue(DefaultNamespaceOption) ?? contextNamespace ?? cluster.DefaultNamespace,
            }, secret is null ? null : ValidateSecret(secret));
        }
        catch (KubeconfigException error)
        {
            throw new CliFailureException($"{file}: {error.Message}", ExitCodes.Usage);
        }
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
        : await UserTextFileReader.ReadTextAsync(
            call.Context, "-", SecretBuffer.MaxSecretBytes, $"{SecretBuffer.MaxSecretBytes} bytes", call.CancellationToken);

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
}
