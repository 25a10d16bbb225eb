using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Kubernetes;
using ClusterRecord = Cavra.Actors.Kubernetes.KubernetesCluster;

namespace Cavra.Actors.Cli.Kubernetes;

/// <summary>Implements <c>cavra kube edit</c>. A kubeconfig changes the connection and the credential, but not the cluster's limits.</summary>
internal sealed class KubeEditCommand()
    : TargetEditCommand<ClusterRecord, KubernetesCluster>(KubeClusterFieldDefinitions.Schema, KubeCommands.Resource)
{
    private readonly KubeAddCommand _add = new();
    private string? _secret;

    protected override string[] CompoundOptions => ["--kubeconfig", "--kube-context", "--credential-stdin", "--credential", "--worker-account"];

    internal static Command Create(CliContext context)
    {
        var edit = new KubeEditCommand();
        var command = edit.BuildCommand(context, "admin", edit._add.BuildCommand(context));
        command.Validators.Add(result => edit._add.ValidateConnectionOptions(result, isRequired: false));
        return command;
    }

    protected override async Task<Action<ResourceSettings>> ReadChangeAsync(ApiCommandContext call, Option option, KubernetesCluster stored)
    {
        var name = stored.Name;
        switch (option)
        {
            case { Name: "--kubeconfig" }:
                (var cluster, _secret) = await _add.ReadConnectionAsync(call, KubeClusterFieldDefinitions.Schema.CreateDefault(name));
                return SetConnection(cluster.Server, cluster.CertificateAuthority, cluster.TlsServerName, cluster.Credential);
            case Option<bool> { Name: "--worker-account" } flag when call.GetValue(flag):
                return SetConnection(ClusterRecord.InClusterServer, null, null, null);
            case Option<bool> { Name: "--credential-stdin" } flag when call.GetValue(flag) && !IsSpecified(call, "--kubeconfig"):
                _secret = KubeAddCommand.ValidateSecret(await KubeAddCommand.ReadStdinAsync(call));
                return body => body[KubeClusterFieldDefinitions.Credential.Name] = KubeCommands.GetOwnCredentialId(name);
            case { Name: "--kube-context" or "--credential-stdin" }:
                return _ => { };
            case Option<string[]> { Name: "--namespace" } lists:
                return SetField(call, option, call.GetValue(lists)!.SelectMany(list => list.Split(',')).ToArray());
            default:
                return await base.ReadChangeAsync(call, option, stored);
        }
    }

    protected override async Task<(KubernetesCluster Saved, KubernetesCluster Former)> SaveAsync(
        ApiCommandContext call, string path, KubernetesCluster stored, Action<ResourceSettings> change)
    {
        if (_secret is null) return await base.SaveAsync(call, path, stored, change);
        var name = stored.Name;
        var environment = call.Parsed.GetValue<string?>("--environment") ?? stored.Environment;
        // The server accepts only a credential that exists. One that is in use is replaced last, so that a refused edit leaves it intact.
        var isInUse = stored.Credential == KubeCommands.GetOwnCredentialId(name) && stored.Environment == environment;
        if (!isInUse) await KubeAddCommand.StoreSecretAsync(call, name, environment, _secret);
        var result = await base.SaveAsync(call, path, stored, change);
        if (isInUse) await KubeAddCommand.StoreSecretAsync(call, name, environment, _secret);
        return result;
    }

    protected override async Task<int> CompleteAsync(ApiCommandContext call, KubernetesCluster saved, KubernetesCluster former)
    {
        var exitCode = call.Printer.PrintResponse(saved, () => KubeCommands.PrintCluster(call, saved));
        if (saved.Credential != former.Credential || saved.Environment != former.Environment)
            await KubeCommands.DeleteOwnCredentialAsync(call, former);
        return exitCode;
    }

    private static Action<ResourceSettings> SetConnection(string server, string? authority, string? tlsServerName, string? credential) => body =>
    {
        body[KubeClusterFieldDefinitions.WorkerAccount.Name] = credential is null;
        body[KubeClusterFieldDefinitions.Server.Name] = server;
        body[KubeClusterFieldDefinitions.CertificateAuthority.Name] = authority;
        body[KubeClusterFieldDefinitions.TlsServerName.Name] = tlsServerName;
        body[KubeClusterFieldDefinitions.Credential.Name] = credential;
    };
}
