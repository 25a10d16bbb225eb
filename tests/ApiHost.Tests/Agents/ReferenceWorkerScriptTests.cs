using System.Diagnostics;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Runs the unmodified docs/reference/agent-worker.py with its own certificate against a running server.</summary>
[Collection(ApiCollection.Name)]
public sealed class ReferenceWorkerScriptTests(ApiFixture fixture) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("cavra-page-");
    private Process? _worker;

    [Fact]
    public async Task ReferenceWorker_AssignedSession_RunsStepsAndStreamsOutput()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-page", """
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
        EnrollWorker("page-1", tenant.Name);
        StartWorker();
        var id = await tenant.StartSessionAsync("rb-page");
        var session = await tenant.Viewer.WaitForStateAsync(id, "failed", "completed", "paused");
        session.GetProperty("worker_id").GetString().ShouldBe("page-1");
        GetStepOutcomes(session).ShouldBe(["succeeded", "succeeded", "failed"]);
        var outputs = session.GetProperty("outputs");
        outputs.GetProperty("1").GetProperty("stdout_tail").GetString().ShouldBe("grüße\n");
        outputs.GetProperty("2").GetProperty("bytes").GetInt64().ShouldBe(Enumerable.Range(1, 20000).Sum(n => $"{n}\n".Length));
    }

    [Fact]
    public async Task B05_ReferenceWorker_KilledDuringStep_ReportsUnknownOutcome()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-page", """
              - name: Begin
                command: ["/bin/sleep", "200"]
                confidence_score: 0.99

            """);
        EnrollWorker("page-2", tenant.Name);
        StartWorker();
        var id = await tenant.StartSessionAsync("rb-page");
        await tenant.Viewer.WaitForEventAsync(id, "execution.step.started");
        await KillWorkerAsync();
        StartWorker();
        // If the worker restarted the step, the step would not finish and this wait would time out.
        GetStepOutcomes(await tenant.Viewer.WaitForStateAsync(id, "paused", "failed", "completed")).ShouldBe(["unknown"]);
    }

    [Fact]
    public async Task ReferenceWorker_RunThatNeedsTheStandardWorker_LeavesItAndTakesTheNextRun()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-keep", "  - {name: Keep, command: [/bin/true], keep: [a.gz], confidence_score: 0.99}\n");
        await tenant.SaveRunbookAsync("rb-page", "  - {name: Pass, command: [/bin/true], confidence_score: 0.99}\n");
        EnrollWorker("page-3", tenant.Name);
        StartWorker();

        var waiting = await tenant.StartSessionAsync("rb-keep", "INC-2");
        var plain = await tenant.Viewer.WaitForStateAsync(await tenant.StartSessionAsync("rb-page"), "completed");

        plain.GetProperty("worker_id").GetString().ShouldBe("page-3");
        await using var standard = await TestWorker.ConnectAsync(fixture.Host, $"w-{tenant.Name}", tenant.Name);
        var assignment = await standard.ReceiveFrameAsync("session.assign");
        (assignment["session_id"]!.ToString(), assignment["attempt"]!.ToString()).ShouldBe(($"{waiting}", "1"));
    }

    public void Dispose()
    {
        _worker?.Kill(entireProcessTree: true);
        _worker?.WaitForExit();
        _worker?.Dispose();
        _folder.Delete(recursive: true);
    }

    private static IEnumerable<string?> GetStepOutcomes(JsonElement session) =>
        session.GetProperty("steps").EnumerateArray().Select(s => s.GetProperty("outcome").GetString());

    private string GetTempFilePath(string file) => Path.Combine(_folder.FullName, file);

    private void EnrollWorker(string name, string tenant)
    {
        var issued = fixture.Host.Authority.IssueWorkerCertificate(name, tenant, DateTimeOffset.UtcNow);
        File.WriteAllText(GetTempFilePath("crt"), issued.CertificatePem);
        File.WriteAllText(GetTempFilePath("key"), issued.KeyPem);
        File.WriteAllText(GetTempFilePath("ca"), fixture.Host.Authority.CertificatePem);
    }

    private void StartWorker()
    {
        var program = Path.Combine(GeneratedDocument.Root, "docs/reference/agent-worker.py");
        var address = fixture.Host.WorkerAddress.AbsoluteUri;
        _worker = Process.Start(new ProcessStartInfo("python3", ["-B", program, address, GetTempFilePath("crt"), GetTempFilePath("key"), GetTempFilePath("ca")])
        {
            WorkingDirectory = _folder.FullName,
            UseShellExecute = false,
        })!;
    }

    private async Task KillWorkerAsync()
    {
        _worker!.Kill(entireProcessTree: true);
        await _worker.WaitForExitAsync();
        _worker.Dispose();
        _worker = null;
    }
}
