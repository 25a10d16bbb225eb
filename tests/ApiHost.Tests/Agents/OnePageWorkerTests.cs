using System.Diagnostics;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Runs the unmodified docs/reference/agent-worker.py with its own certificate against a running server.</summary>
[Collection(ApiCollection.Name)]
public sealed class OnePageWorkerTests(ApiFixture fixture) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("cavra-page-");
    private Process? _worker;

    [Fact]
    public async Task WorkerOfThePage_RunsSteps_AndStreamsTheirOutput()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-page", """
              - name: Greet
                command: ["/bin/sh", "-c", "printf 'gr\\303\\274\\303\\237e\\n'"]
                confidence_score: 0.99
              - name: Count
                command: ["/usr/bin/seq", "20000"]
                confidence_score: 0.99
              - name: Fail
                command: ["/bin/false"]
                confidence_score: 0.99

            """);
        Enrol("page-1", tenant.Name);
        Start();
        var id = await tenant.Start("rb-page");
        var session = await tenant.Viewer.Until(id, "failed", "completed", "paused");
        session.GetProperty("worker_id").GetString().ShouldBe("page-1");
        Outcomes(session).ShouldBe(["succeeded", "succeeded", "failed"]);
        var outputs = session.GetProperty("outputs");
        outputs.GetProperty("1").GetProperty("stdout_tail").GetString().ShouldBe("grüße\n");
        outputs.GetProperty("2").GetProperty("bytes").GetInt64().ShouldBe(Enumerable.Range(1, 20000).Sum(n => $"{n}\n".Length));
    }

    [Fact]
    public async Task B05_WorkerOfThePage_KilledDuringAStep_ReportsItAsUnknown()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-page", """
              - name: Begin
                command: ["/bin/sleep", "200"]
                confidence_score: 0.99

            """);
        Enrol("page-2", tenant.Name);
        Start();
        var id = await tenant.Start("rb-page");
        await tenant.Viewer.UntilEvent(id, "execution.step.started");
        await Stop();
        Start();
        // If the worker restarted the step, the step would not finish and this wait would time out.
        Outcomes(await tenant.Viewer.Until(id, "paused", "failed", "completed")).ShouldBe(["unknown"]);
    }

    public void Dispose()
    {
        _worker?.Kill(entireProcessTree: true);
        _worker?.WaitForExit();
        _worker?.Dispose();
        _folder.Delete(recursive: true);
    }

    private static IEnumerable<string?> Outcomes(JsonElement session) =>
        session.GetProperty("steps").EnumerateArray().Select(s => s.GetProperty("outcome").GetString());

    private string At(string file) => Path.Combine(_folder.FullName, file);

    private void Enrol(string name, string tenant)
    {
        var issued = fixture.Host.Authority.IssueWorkerCertificate(name, tenant, DateTimeOffset.UtcNow);
        File.WriteAllText(At("crt"), issued.CertificatePem);
        File.WriteAllText(At("key"), issued.KeyPem);
        File.WriteAllText(At("ca"), fixture.Host.Authority.CertificatePem);
    }

    private void Start()
    {
        var program = Path.Combine(GeneratedDocument.Root, "docs/reference/agent-worker.py");
        var address = fixture.Host.AgentAddress.AbsoluteUri;
        _worker = Process.Start(new ProcessStartInfo("python3", ["-B", program, address, At("crt"), At("key"), At("ca")])
        {
            WorkingDirectory = _folder.FullName,
            UseShellExecute = false,
        })!;
    }

    private async Task Stop()
    {
        _worker!.Kill(entireProcessTree: true);
        await _worker.WaitForExitAsync();
        _worker.Dispose();
        _worker = null;
    }
}
