using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Hosts.Connections;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Runs one-step sessions that may share their SSH logins, as the commands of an investigation do.</summary>
internal static class SharedLoginStepRunner
{
    internal static LoginSharingGrant CreateGrant(this SharedLoginPool pool, long session, string token = "token", TimeProvider? time = null) => new(
        pool, new SessionId(session), ImmutableDictionary<string, string>.Empty.Add("cred-key", token),
        (time ?? TimeProvider.System).GetTimestamp(), SharedLoginReport.MaxLifetime);

    /// <summary>Runs a session to its end. Returns the client port of its connection and the login that it reported as reused.</summary>
    internal static async Task<(int Port, ReusedLogin? Reused)> RunAsync(
        SandboxStepExecutor executor, string workFolder, PlannedHost host, byte[] key, LoginSharingGrant grant, string script = "")
    {
        var observer = new RecordingStepObserver();
        var step = HostStepFactory.CreateSshStep([host], ["sh", "-c", script + SshConnectionProbe.PrintPortCommand], workFolder, key);
        var result = await executor.RunStepAsync(step with { LoginSharing = grant }, observer, CancellationToken.None)
            .WaitAsync(HostStepFactory.StepTimeout);
        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        await executor.ReleaseSessionResourcesAsync(workFolder);
        Directory.Delete(workFolder, recursive: true);
        return (int.Parse(observer.GetText("stdout")), observer.Chunks.Last(chunk => chunk.Type == "hosts").Hosts[0].ReusedLogin);
    }
}
