using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Kubernetes;

namespace Cavra.Actors.Cli.Kubernetes;

/// <summary>Implements <c>cavra kube edit</c>. A kubeconfig changes the connection and the credential, but not the cluster's limits.</summary>
internal sealed class KubeEditCommand() : ResourceEditCommand(KubeCommands.Resource)
{
    private readonly KubeAddCommand _add = new();
    private string? _secret;

    protected override string[] ReadOnlyFields => [];

    protected override string[] CompoundOptions => ["--kubeconfig", "--kube-context", "--credential-stdin", "--credential", "--worker-account"];

    internal static Command Create(CliContext context)
    {
        var edit = new KubeEditCommand();
        var command = edit.BuildCommand(context, "admin", edit._add.BuildCommand(context));
        command.Validators.Add(result => edit._add.ValidateConnectionOptions(result, isRequired: false));
        return command;
    }

    protected override string? FindFieldName(string option) => option switch
    {
        "--namespace" => "namespaces",
        "--label" => "labels",
        _ => null,
    };

    protected override async Task<Action<JsonObject>> ReadChangeAsync(ApiCommandContext call, Option option, JsonElement stored)
    {
        var name = stored.GetText("name");
        switch (option)
        {
            case { Name: "--kubeconfig" }:
                (var cluster, _secret) = await _add.ReadConnectionAsync(call, new() { Name = name, Environment = default, Server = "" });
                return SetConnection(cluster.Server, cluster.CertificateAuthority, cluster.TlsServerName, cluster.Credential);
            case Option<bool> { Name: "--worker-account" } flag when call.GetValue(flag):
                return SetConnection(KubernetesCluster.InClusterServer, null, null, null);
            case Option<bool> { Name: "--credential-stdin" } flag when call.GetValue(flag) && !IsSpecified(call, "--kubeconfig"):
                _secret = KubeAddCommand.ValidateSecret(await KubeAddCommand.ReadStdinAsync(call));
                return body => body["credential"] = KubeCommands.GetOwnCredentialId(name);
            case { Name: "--kube-context" or "--credential-stdin" }:
                return _ => { };
            case Option<string[]> { Name: "--namespace" } lists:
                return SetField(call, option, new JsonArray([.. call.GetValue(lists)!.SelectMany(l => l.Split(',')).Select(n => (JsonNode)n)]));
            default:
                return await base.ReadChangeAsync(call, option, stored);
        }
    }

    protected override async Task<(JsonElement Saved, JsonElement Former)> SaveAsync(
        ApiCommandContext call, string path, JsonElement stored, Action<JsonObject> change)
    {
        if (_secret is null) return await base.SaveAsync(call, path, stored, change);
        var body = JsonObject.Create(stored)!;
        change(body);
        var (name, environment) = (stored.GetText("name"), body["environment"]?.ToString() ?? stored.GetText("environment"));
        // The server accepts only a credential that exists. One that is in use is replaced last, so that a refused edit leaves it intact.
        var isInUse = stored.GetText("credential") == KubeCommands.GetOwnCredentialId(name) && stored.GetText("environment") == environment;
        if (!isInUse) await KubeAddCommand.StoreSecretAsync(call, name, environment, _secret);
        var result = await base.SaveAsync(call, path, stored, change);
        if (isInUse) await KubeAddCommand.StoreSecretAsync(call, name, environment, _secret);
        return result;
    }

    protected override async Task<int> CompleteAsync(ApiCommandContext call, JsonElement saved, JsonElement former)
    {
        var exitCode = call.Printer.PrintResponse(saved, () => KubeCommands.PrintCluster(call, saved));
        if (saved.GetText("credential") != former.GetText("credential") || saved.GetText("environment") != former.GetText("environment"))
            await KubeCommands.DeleteOwnCredentialAsync(call, former);
        return exitCode;
    }

    private static Action<JsonObject> SetConnection(string server, string? authority, string? tlsServerName, string? credential) => body =>
    {
        body["worker_account"] = credential is null;
        body["server"] = server;
        body["certificate_authority"] = authority;
        body["tls_server_name"] = tlsServerName;
        body["credential"] = credential;
    };
}
