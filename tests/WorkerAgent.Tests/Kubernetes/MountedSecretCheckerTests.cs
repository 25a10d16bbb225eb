using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Pods;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes;

public sealed class MountedSecretCheckerTests
{
    private const string Pod = """
        {"spec": {
          "containers": [{"volumeMounts": [
            {"name": "db", "mountPath": "/etc/db"}, {"name": "settings", "mountPath": "/etc/app"}, {"name": "token", "mountPath": "/identity"}]}],
          "volumes": [
            {"name": "db", "secret": {}}, {"name": "settings", "configMap": {}},
            {"name": "token", "projected": {"sources": [{"configMap": {}}, {"serviceAccountToken": {}}]}}]}}
        """;

    [Theory]
    [InlineData("/etc/db/password", false, true)]
    [InlineData("/etc//./db/password", false, true)]
    [InlineData("/etc/d*/password", false, true)]
    [InlineData("/etc", true, true)]
    [InlineData("/identity/token", false, true)]
    [InlineData("/var/run/secrets/kubernetes.io/serviceaccount/token", false, true)]
    [InlineData("/etc/app/app.conf", false, false)]
    [InlineData("/etc/db.conf", false, false)]
    [InlineData("/var/log", true, false)]
    public void FindProblem_ReportsOnlyReadsThatReachASecret(string path, bool isRecursive, bool hasProblem) =>
        (MountedSecretChecker.FindProblem(JsonNode.Parse(Pod)!.AsObject(), [new(path, isRecursive, [], [])]) is not null).ShouldBe(hasProblem);

    [Fact]
    public void FindProblem_ObjectHasNoContainers_FailsClosed() =>
        MountedSecretChecker.FindProblem(new JsonObject { ["kind"] = "Service" }, [new("/etc/hosts", false, [], [])]).ShouldNotBeNull();
}
