using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Steps on hosts, as a plan would have them.</summary>
internal static class HostStep
{
    internal static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    internal static PlannedHost Planned(SshHost host) => new()
    {
        Name = host.Name,
        Address = host.Address,
        Port = host.Port,
        User = host.User,
        KeyCredential = "cred-key",
        HostKeys = [host.HostKey],
    };

    /// <summary>A step that goes from host to host, whatever fails.</summary>
    internal static StepRun Of(ImmutableArray<PlannedHost> hosts, ImmutableArray<string> argv, string workFolder, byte[] key)
    {
        var command = new StepCommand { Argv = argv };
        return new StepRun
        {
            Command = command,
            Planned = new PlannedStep
            {
                Number = 1,
                Name = "on hosts",
                Phase = StepPhase.Main,
                Command = command,
                SandboxProfile = "dev-flex",
                Decision = new PolicyDecision { Verdict = Verdict.Allow, Reason = "", Revision = "" },
                Digest = "",
                Connector = "ssh",
                Hosts = hosts,
                Rollout = new Rollout(1, hosts.Length, 0),
            },
            Hosts = hosts,
            Profile = SandboxProfile.Find("dev-flex")!,
            WorkFolder = workFolder,
            Timeout = Limit,
            Credentials = [new CredentialFile("cred-key", key)],
        };
    }
}
