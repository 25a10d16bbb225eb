using System.Diagnostics;
using Cavra.Actors.Cli.Dev.Demo.Machines;

namespace Cavra.Actors.Testing.Ssh;

/// <summary>
/// Runs real SSH servers in isolated namespaces, like <c>cavra demo hosts</c> but without an installation. The hosts stop on dispose or
/// when this process exits. Concurrent test runs and a running demo do not interfere with each other. Mark tests that use this class with
/// <see cref="SshHostsFactAttribute"/>.
/// </summary>
public sealed class SshHosts : IAsyncDisposable
{
    private const string FolderPrefix = "cavra-hosts-";
    private const int FirstNumber = 11;
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);
    private readonly string _folder;
    private readonly IDisposable _owner;
    private readonly DemoHostGroup _group;

    private SshHosts(string folder, IDisposable owner) =>
        (_folder, _owner, _group) = (folder, owner, new DemoHostGroup(folder) { StopsOnExit = true });

    /// <summary>The hosts, in the order in which they were requested.</summary>
    public IReadOnlyList<SshHost> All { get; private set; } = [];

    /// <summary>The path of the private key that can log in to every host.</summary>
    public string KeyFile => _group.KeyFile;

    /// <summary>The path of a configuration file for <c>ssh -F</c> that defines each host by name.</summary>
    public string SshConfiguration => DemoSshConfigWriter.GetConfigPath(_folder);

    public SshHost this[string name] => All.Single(h => h.Name == name);

    /// <summary>Starts default hosts named host-1, host-2 and so on, and waits until they accept connections.</summary>
    public static Task<SshHosts> Start(int count) => Start([.. Enumerable.Range(1, count).Select(n => new SshHostSetup($"host-{n}"))]);

    /// <summary>Starts the hosts and waits until they accept connections.</summary>
    public static async Task<SshHosts> Start(params IReadOnlyList<SshHostSetup> setups)
    {
        var hosts = await CreateFolder();
        try
        {
            var machines = await hosts._group.StartAsync([.. setups.Select(MachineOf)], CancellationToken.None);
            hosts.All = [.. machines.Select(m => new SshHost(m.Name, m.Address, m.HostKey, hosts._group.GetRootDirectory(m.Name)))];
            return hosts;
        }
        catch
        {
            await hosts.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs a command on a host with the OpenSSH client.</summary>
    public async Task<SshAnswer> Run(string name, string command)
    {
        using var ssh = StartClient(name, command);
        using var bound = new CancellationTokenSource(Bound);
        var error = ssh.StandardError.ReadToEndAsync(bound.Token);
        var output = await ssh.StandardOutput.ReadToEndAsync(bound.Token);
        await ssh.WaitForExitAsync(bound.Token);
        return new SshAnswer(ssh.ExitCode, output, await error);
    }

    /// <summary>Starts a command on a host. The caller must read its output.</summary>
    public Process StartClient(string name, string command) => Process.Start(
        new ProcessStartInfo("ssh", ["-F", SshConfiguration, name, command])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        })!;

    /// <summary>Adds IP addresses to a host. The same SSH server listens on all of them.</summary>
    /// <returns>The new addresses.</returns>
    public async Task<IReadOnlyList<string>> AddAddresses(string name, int count)
    {
        var first = this[name].Address;
        var network = first[..(first.LastIndexOf('.') + 1)];
        string[] addresses = [.. Enumerable.Range(FirstNumber + All.Count, count).Select(number => $"{network}{number}")];
        var place = $"--net=/proc/{DemoHostProcessManager.FindProcessId(_group.GetRootDirectory(name))}/ns/net";
        foreach (var address in addresses)
            await SystemProgramRunner.RunAsync("nsenter", [place, "ip", "address", "add", address + "/24", "dev", "eth0"], CancellationToken.None);
        return addresses;
    }

    /// <summary>Stops a host immediately, like a power failure. The host's files are preserved.</summary>
    public Task Kill(string name) => _group.KillHostAsync(name, CancellationToken.None);

    /// <summary>Restarts a host that was killed.</summary>
    public Task Restart(string name) => _group.RestartHostAsync(name, CancellationToken.None);

    /// <summary>Generates a new host key and restarts the host. <see cref="SshHost.HostKey"/> still returns the previous key.</summary>
    public async Task ChangeHostKey(string name)
    {
        await Kill(name);
        await DemoHostRootBuilder.CreateHostKeyAsync(_group.GetRootDirectory(name), name, CancellationToken.None);
        await Restart(name);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _group.RemoveAsync(CancellationToken.None);
        File.Delete(OwnerLock(_folder));
        _owner.Dispose();
    }

    private static DemoHostOptions MachineOf(SshHostSetup setup, int index) => new(setup.Name, FirstNumber + index)
    {
        ShellDelay = setup.ShellDelay,
        Banner = setup.Banner,
        ProfileOutput = setup.ProfileOutput,
        Shell = setup.Shell,
        FullDisks = setup.HasFullDisks ? ["/data", "/tmp"] : [],
        HasWebServer = setup.HasWeb,
        ExtraSshdConfig = setup.Sshd,
        Sudoers = setup.Sudoers,
        DoasConfig = setup.Doas,
        Password = setup.Password,
    };

    /// <summary>Removes the hosts that killed test runs left behind.</summary>
    public static async Task RemoveAbandoned()
    {
        using var held = await HoldFolders();
        await SweepAsync();
    }

    // Prevents another process from removing a new folder as abandoned before its owner has locked it.
    private static Task<IDisposable> HoldFolders() =>
        DemoHostFileLock.AcquireAsync(Path.Combine(Path.GetTempPath(), FolderPrefix + "lock"), CancellationToken.None);

    private static async Task<SshHosts> CreateFolder()
    {
        using var held = await HoldFolders();
        await SweepAsync();
        var folder = Directory.CreateTempSubdirectory(FolderPrefix).FullName;
        return new SshHosts(folder, DemoHostFileLock.TryAcquire(OwnerLock(folder))!);
    }

    // Hosts stop with the process that created them, but a killed process leaves its folder and network bridge behind.
    private static async Task SweepAsync()
    {
        foreach (var folder in Directory.GetDirectories(Path.GetTempPath(), FolderPrefix + "*"))
        {
            using var owner = DemoHostFileLock.TryAcquire(OwnerLock(folder));
            if (owner is null) continue;
            await new DemoHostGroup(folder).RemoveAsync(CancellationToken.None);
            File.Delete(OwnerLock(folder));
        }
    }

    // The lock file is next to the folder. Inside the folder, it would be deleted early during cleanup, and other processes would treat the
    // remaining files as abandoned.
    private static string OwnerLock(string folder) => folder + ".lock";
}

/// <summary>The result of a command on an SSH host.</summary>
/// <param name="ExitCode">The exit code of the command, or 255 if the connection failed.</param>
public sealed record SshAnswer(int ExitCode, string Output, string Error);
