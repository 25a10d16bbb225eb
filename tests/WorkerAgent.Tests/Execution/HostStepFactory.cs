using System.Security.Cryptography;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Folders;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Creates steps that target SSH hosts, in the form that a compiled plan contains.</summary>
internal static class HostStepFactory
{
    internal static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(90);

    internal static PlannedHost CreatePlannedHost(SshHost host) => new()
    {
        Name = host.Name,
        Address = host.Address,
        Port = host.Port,
        User = host.User,
        KeyCredential = "cred-key",
        HostKeys = [host.HostKey],
    };

    /// <summary>Packs the folder and converts the step to run its playbook on all hosts in parallel.</summary>
    internal static StepExecution ConvertToPlaybook(StepExecution step, string folder) =>
        AddFolder(step with { Planned = step.Planned! with { Connector = "ansible", Rollout = new Rollout(step.Hosts.Length, 1, 0) } }, folder);

    /// <summary>Packs the folder and makes it the step's folder.</summary>
    internal static StepExecution AddFolder(StepExecution step, string folder, string? additions = null)
    {
        var archivePath = folder + ".tar";
        using var archive = File.Create(archivePath);
        DirectoryPacker.WriteTarArchive(folder, archive, InputFile.MaxFolderBytes, additions);
        archive.Position = 0;
        var file = new InputFile(InputFile.StepFolderInputName, "playbooks.tar", archive.Length, Convert.ToHexStringLower(SHA256.HashData(archive)));
        return step with { Planned = step.Planned! with { Files = [file] }, Files = [new StepInputFile(file, archivePath)] };
    }

    /// <summary>Moves the step's folder into a new cache, as a download does.</summary>
    internal static async Task<StepExecution> CacheFolderAsync(StepExecution step)
    {
        var archive = step.Files.Single();
        var cache = new StepFolderCache(step.WorkFolder + "-data", StepFolderCache.DefaultMaxBytes, TimeProvider.System);
        var cached = await cache.AcquireAsync(
            new("demo"), archive.Input.Sha256, path => Task.Run(() => File.Move(archive.SourcePath, path)), CancellationToken.None);
        var file = new StepInputFile(archive.Input, cached.ArchivePath) { Cached = cached };
        return step with { Files = [file], FilesFolder = step.WorkFolder + ".files" };
    }

    /// <summary>Creates an SSH step that runs on one host at a time and continues after failures.</summary>
    internal static StepExecution CreateSshStep(ImmutableArray<PlannedHost> hosts, ImmutableArray<string> argv, string workFolder, byte[] key)
    {
        var command = new StepCommand { Argv = argv };
        return new StepExecution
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
            Profile = SandboxProfile.FindByName("dev-flex")!,
            WorkFolder = workFolder,
            // Lets a test find the session's SSH clients.
            Environment = ImmutableDictionary<string, string>.Empty.Add("TEST_WORK_FOLDER", workFolder),
            Timeout = StepTimeout,
            Credentials = [new CredentialFile("cred-key", key)],
        };
    }
}
