using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Credentials;
using Cavra.Actors.WorkerAgent.Kubernetes;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Credentials;

public sealed class KubeAccessFactoryTests : IDisposable
{
    private static readonly PlannedKubeCluster Cluster = new() { Name = "eu", Server = "https://elsewhere.example", TlsServerName = "elsewhere" };

    private static readonly AssignFrame Assignment = new()
    {
        SessionId = new(7),
        AssignmentId = new("7-1"),
        Attempt = 1,
        TenantId = new TenantId("t"),
        TicketId = "OPS-1",
        EnvironmentProfile = EnvironmentProfile.DevFlex,
        WorkerRequirements = new(),
        SandboxProfile = "dev-flex",
    };

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-account-").FullName;
    private readonly Redactor _redactor = new(RedactionRules.BuiltIn);

    public void Dispose()
    {
        _redactor.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("192.0.2.1", "https://192.0.2.1:443")]
    [InlineData("2001:db8::1", "https://[2001:db8::1]:443")]
    public void CreateAccess_WorkerAccount_UsesOnlyThePodsOwnServer(string host, string expected)
    {
        File.WriteAllText(Path.Combine(_folder, "token"), "planted-pod-value");
        File.WriteAllText(Path.Combine(_folder, "ca.crt"), "the pod's CA");

        var access = CreateAccess(host, Cluster, StepCredentials.None).Access.ShouldNotBeNull();

        (access.Cluster.Server, access.Cluster.CertificateAuthority, access.Cluster.TlsServerName).ShouldBe((expected, "the pod's CA", null));
        Encoding.UTF8.GetString(access.Credential.Span).ShouldBe("planted-pod-value");
        _redactor.MaskText("is planted-pod-value").ShouldNotContain("planted");
    }

    [Theory]
    [InlineData(null, "does not run in a pod")]
    [InlineData("192.0.2.1", "automountServiceAccountToken")]
    public void CreateAccess_NoWorkerAccount_SaysWhatIsMissing(string? host, string expected) =>
        CreateAccess(host, Cluster, StepCredentials.None).Problem.ShouldNotBeNull().ShouldContain(expected);

    [Fact]
    public void CreateAccess_CredentialIsAKubeconfig_IsRefusedWithoutQuotingIt()
    {
        var leased = new StepCredentials(_ => Task.CompletedTask) { Files = [new("cred-eu", "kind: Config\ntoken: planted"u8.ToArray())] };

        var problem = CreateAccess(null, Cluster with { Credential = "cred-eu" }, leased).Problem.ShouldNotBeNull();

        problem.ShouldContain("must contain a token");
        problem.ShouldNotContain("planted");
    }

    private (KubeAccess? Access, string? Problem) CreateAccess(string? host, PlannedKubeCluster cluster, StepCredentials leased) =>
        new KubeAccessFactory(_folder, name => name == "KUBERNETES_SERVICE_HOST" ? host : "443").CreateAccess(cluster, Assignment, leased, _redactor);
}
