using Cavra.Actors.Clouds;
using Cavra.Actors.Databases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Application.Targets;

/// <summary>
/// A test of the connection to a target. It is an ordinary run, so it uses the worker, network path and credential that a step would use,
/// and the policy applies to it.
/// </summary>
/// <param name="Reason">The reason that approvers see.</param>
public sealed record TargetCheck(TargetEnvironment Environment, AdHocCommand Command, string DefaultTicket, string Reason)
{
    private const string ClusterCommand = "kubectl version\nkubectl auth whoami\nkubectl auth can-i --list";
    private const string UntestedLoginCommand = "echo 'The login was not tested, because this cloud has no check command.'";

    private bool ApprovesOnce { get; init; }

    public static TargetCheck ForHost(InventoryHost host) => new(
        host.Environment,
        new("id") { Hosts = [host.Name], Timeout = "1m", TestsHost = true },
        $"TEST-{host.Name}",
        $"Test the connection to {host.Name}");

    public static TargetCheck ForCluster(KubernetesCluster cluster) => new(
        cluster.Environment,
        new(ClusterCommand) { Cluster = cluster.Name, Timeout = "1m" },
        "KUBE-CHECK",
        $"Check the connection to the Kubernetes cluster {cluster.Name}");

    public static TargetCheck ForDatabase(InventoryDatabase database) => new(
        database.Environment,
        new(PlannedDatabase.CheckCommand) { Database = database.Name },
        "DB-CHECK",
        $"Check the connection to the database {database.Name}");

    public static TargetCheck ForCloud(InventoryCloud cloud)
    {
        // Without a check command, any proven read lets the worker look for the programs and parse the credential.
        var read = new AdHocCommand(cloud.CheckCommand ?? UntestedLoginCommand)
        {
            Target = new TargetReference(InventoryCloud.KindName, cloud.Name).ToString(),
        };
        var checksReadLogin = cloud.CheckCommand is not null && (cloud.ReadCredential ?? cloud.ReadRole) is not null;
        var command = read with { Login = TargetLogins.Check, Then = checksReadLogin ? [read with { Login = TargetLogins.Read }] : [] };
        var subject = cloud.CheckCommand is null ? "programs, but not the logins," : "programs and logins";
        return new(cloud.Environment, command, $"CHECK-{cloud.Name}", $"Check the {subject} of the cloud {cloud.Name}") { ApprovesOnce = true };
    }

    public PlanRequest ToPlanRequest(Actor actor, string? ticket) => new()
    {
        Actor = actor,
        TicketId = ticket ?? DefaultTicket,
        EnvironmentProfile = EnvironmentProfileCatalog.GetAdHocProfile(Environment),
        Command = Command,
        ApproveOnce = ApprovesOnce,
    };
}
