using System.Net;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>
/// On Linux, credentials and namespaces are per thread, and a new thread inherits them from its creator. Any managed thread can create
/// thread pool, JIT or GC threads. Therefore, every thread that runs managed code must have the identity and namespaces of the process.
/// </summary>
public sealed class ThreadIdentityTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    private static readonly string[] IdentityFields = ["Uid:", "Gid:", "Groups:", "CapEff:"];

    [RootFact("no other worker takes another identity")]
    public async Task StartSandbox_Succeeds_AllThreadsKeepProcessIdentity()
    {
        var process = await sandbox.Launcher.StartSandboxAsync(sandbox.CreateRequest("dev-flex", "sleep", "30"), CancellationToken.None);
        try
        {
            var sockets = await NamespaceListenerFactory.ListenInSandboxAsync(
                process.InitPid!.Value,
                [new IPEndPoint(IPAddress.Loopback, 9), new IPEndPoint(IPAddress.Parse("10.9.8.7"), 9)]
            );
            sockets.ForEach(socket => socket.Dispose());
            // A thread that the spawner thread creates must have the identity of the process.
            var newThread = await ProcessSpawnerThread.Shared.RunOnThreadAsync(() => RunOnNewThread(() => ReadThreadIdentity("thread-self")));
            newThread.Facts.ShouldBe(ReadThreadIdentity($"self/task/{Environment.ProcessId}").Facts);
            await WaitForUniformThreadIdentityAsync();
        }
        finally
        {
            process.Kill();
            await process.Completion.WaitAsync(SandboxFixture.WaitTimeout);
            await process.Output.DisposeAsync();
            await process.Error.DisposeAsync();
        }
    }

    [RootFact("no other worker takes another identity")]
    public async Task SpawnProcess_Fails_RestoresSpawnerIdentity()
    {
        await Should.ThrowAsync<System.ComponentModel.Win32Exception>(() =>
            ProcessSpawnerThread.Shared.SpawnProcessAsync("/no/such/program", ["x"], [], [], StepUser.CreateIfRoot(StepUser.DefaultId))
        );
        await WaitForUniformThreadIdentityAsync();
    }

    private static T RunOnNewThread<T>(Func<T> action)
    {
        var result = default(T);
        var thread = new Thread(() => result = action());
        thread.Start();
        thread.Join();
        return result!;
    }

    /// <summary>Polls because other tests start sandboxes concurrently, which briefly changes the identity of the spawner thread.</summary>
    private static async Task WaitForUniformThreadIdentityAsync()
    {
        var poller = new Poller(SandboxFixture.WaitTimeout, TimeSpan.Zero) { DescribeState = () => string.Join('\n', FindDivergentThreads()) };
        await poller.UntilAsync(() => FindDivergentThreads().Count == 0);
    }

    /// <summary>Returns the threads whose identity or namespaces differ from those of the main thread.</summary>
    private static List<string> FindDivergentThreads()
    {
        var mainThread = ReadThreadIdentity($"self/task/{Environment.ProcessId}");
        return [.. Directory.EnumerateDirectories("/proc/self/task").Select(path => ReadThreadIdentity(path["/proc/".Length..]))
            .Where(thread => thread.Facts is not null && thread.Facts != mainThread.Facts).Select(thread => $"{thread.Name}: {thread.Facts}")];
    }

    private static (string Name, string? Facts) ReadThreadIdentity(string threadPath)
    {
        try
        {
            var folder = "/proc/" + threadPath;
            var ids = File.ReadLines(folder + "/status").Where(line => IdentityFields.Any(id => line.StartsWith(id, StringComparison.Ordinal)));
            var namespaces = new[] { "mnt", "net", "user", "pid" }.Select(kind => new FileInfo($"{folder}/ns/{kind}").LinkTarget);
            return (File.ReadAllText(folder + "/comm").Trim(), string.Join(' ', ids.Concat(namespaces)));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The thread exited while its files were being read.
            return ("", null);
        }
    }
}
