using System.Diagnostics;
using Cavra.Actors.Cli.Dev.Demo.Machines;

namespace Cavra.Actors.Testing.Ssh;

/// <summary>
/// Real SSH servers on private machines of their own, as <c>cavra demo hosts</c> makes them, without an installation. They end with this object,
/// and also with this program. Several test runs and a running demo do not disturb each other. Tests that use it are marked with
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

    /// <summary>The hosts in the order in which they were asked for.</summary>
    public IReadOnlyList<SshHost> All { get; private set; } = [];

    /// <summary>Private key that may log in to all of them.</summary>
    public string KeyFile => _group.KeyFile;

    /// <summary>Settings for <c>ssh -F</c>, by which the hosts are known by name.</summary>
    public string SshConfiguration => DemoSshConfigWriter.GetConfigPath(_folder);

    /// <summary>A host by its name.</summary>
    public SshHost this[string name] => All.Single(h => h.Name == name);

    /// <summary>Starts so many well-kept hosts: host-1, host-2, ... They answer when it returns.</summary>
    public static Task<SshHosts> Start(int count) => Start([.. Enumerable.Range(1, count).Select(n => new SshHostSetup($"host-{n}"))]);

    /// <summary>Starts hosts. They answer when it returns.</summary>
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

    /// <summary>Starts a command on a host and leaves its output to the caller.</summary>
    public Process StartClient(string name, string command) => Process.Start(
        new ProcessStartInfo("ssh", ["-F", SshConfiguration, name, command])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        })!;

    /// <summary>Gives a host more addresses, at which the same server answers.</summary>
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

    /// <summary>Ends a host at once, as a power cut does. Its files stay.</summary>
    public Task Kill(string name) => _group.KillHostAsync(name, CancellationToken.None);

    /// <summary>Starts a host again that was killed.</summary>
    public Task Restart(string name) => _group.RestartHostAsync(name, CancellationToken.None);

    /// <summary>Gives a host another key and starts it again. <see cref="SshHost.HostKey"/> stays the former one.</summary>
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

    /// <summary>Removes the hosts of test runs that were killed.</summary>
    public static async Task RemoveAbandoned()
    {
        using var held = await HoldFolders();
        await SweepAsync();
    }

    // Between a folder's creation and its lock nobody else may look.
    private static Task<IDisposable> HoldFolders() =>
        DemoHostFileLock.AcquireAsync(Path.Combine(Path.GetTempPath(), FolderPrefix + "lock"), CancellationToken.None);

    private static async Task<SshHosts> CreateFolder()
    {
        using var held = await HoldFolders();
        await SweepAsync();
        var folder = Directory.CreateTempSubdirectory(FolderPrefix).FullName;
        return new SshHosts(folder, DemoHostFileLock.TryAcquire(OwnerLock(folder))!);
    }

    // Hosts end with the program that made them; its folder and its bridge stay when it was killed.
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

    // Beside the folder: inside, it would be deleted with the first files, and others would take the rest for abandoned.
    private static string OwnerLock(string folder) => folder + ".lock";
}

/// <summary>How a command on a host ended.</summary>
/// <param name="ExitCode">That of the command; 255 when the connection failed.</param>
public sealed record SshAnswer(int ExitCode, string Output, string Error);
