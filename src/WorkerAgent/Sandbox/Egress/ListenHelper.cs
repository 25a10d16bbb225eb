using System.Net;
using System.Net.Sockets;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Egress;

/// <summary>
/// Lets a non-root worker open listening sockets in a sandbox's network namespace. The worker owns the sandbox's user namespace, but only a
/// single-threaded process may enter one. So <c>nsenter</c> (util-linux) enters it and runs this program, which opens the sockets and
/// prints their descriptor numbers. The worker copies them with <c>pidfd_getfd</c> and ends the helper.
/// </summary>
internal static class ListenHelper
{
    /// <summary>The first command-line argument that selects the helper mode.</summary>
    internal const string Verb = "--sandbox-listen";

    internal const string Enter = "/usr/bin/nsenter";

    private const string Ready = "listening";
    private const nint TakeDescriptorNumber = 438;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    /// <summary>Runs in the worker: starts the helper in the sandbox's network namespace and takes over its listening sockets.</summary>
    internal static async Task<List<Socket>> Run(int child, IReadOnlyList<IPEndPoint> ends)
    {
        using var network = OwnedFd.Open($"/proc/{child}/ns/net", 0);
        using var user = OwnerOf(network);
        using var nothing = OwnedFd.Open("/dev/null", LibC.OpenReadWrite);
        var (goOnRead, goOn) = OwnedFd.Pipe();
        var (said, saidWrite) = OwnedFd.Pipe();
        ProcessWatch helper;
        using (goOnRead)
        using (saidWrite)
        {
            string[] argv =
            [
                "nsenter", "--user=/proc/self/fd/3", "--net=/proc/self/fd/4", "--preserve-credentials", "--",
                .. WorkerBinary.Argv(WorkerBinary.Runtime, WorkerBinary.Folder, [Verb, .. ends.Select(end => end.ToString())]),
            ];
            string[] environment = [.. WorkerBinary.Environment.Select(pair => $"{pair.Key}={pair.Value}")];
            var pid = await Spawner.Shared.Start(Enter, argv, environment, [goOnRead, saidWrite, nothing, user, network]);
            helper = ProcessWatch.TryOpen(pid) ?? throw new IOException("nsenter exited immediately");
        }

        using (goOn)
        using (helper)
        using (var reader = new StreamReader(new FileStream(said, FileAccess.Read, 1, isAsync: false)))
        {
            try
            {
                var line = await Task.Run(reader.ReadLine).WaitAsync(Limit) ?? "";
                if (!line.StartsWith(Ready, StringComparison.Ordinal))
                    throw new IOException($"the network helper did not start: {line}");
                return
                [
                    .. line[Ready.Length..]
                        .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                        .Select(number => Take(helper, int.Parse(number, CultureInfo.InvariantCulture))),
                ];
            }
            catch (TimeoutException e)
            {
                throw new IOException($"the network helper was not ready within {Limit.TotalSeconds:0} s", e);
            }
            finally
            {
                helper.Kill();
                helper.WaitGone(Limit);
                helper.Reap();
            }
        }
    }

    /// <summary>
    /// Runs in the helper process: listens on the given endpoints, prints the descriptor numbers and waits for the worker to end it.
    /// </summary>
    internal static int Serve(IEnumerable<string> ends)
    {
        try
        {
            var sockets = NetworkNamespace.Open([.. ends.Select(IPEndPoint.Parse)]);
            Console.WriteLine($"{Ready} {string.Join(' ', sockets.Select(socket => (int)socket.Handle))}");
            _ = Console.In.Read();
            return 0;
        }
        catch (Exception error) when (error is SocketException or System.ComponentModel.Win32Exception)
        {
            Console.WriteLine(error.Message);
            return 1;
        }
    }

    private static Socket Take(ProcessWatch helper, int number)
    {
        var fd = helper.TakeDescriptor(TakeDescriptorNumber, number);
        return fd >= 0 ? new Socket(new SafeSocketHandle(fd, ownsHandle: true)) : throw OwnedFd.Failed("pidfd_getfd");
    }

    private static unsafe SafeFileHandle OwnerOf(SafeFileHandle network)
    {
        const uint getUserNamespace = 0xb701;
        var fd = LibC.Control((int)network.DangerousGetHandle(), getUserNamespace, null);
        return fd >= 0 ? new SafeFileHandle(fd, ownsHandle: true) : throw OwnedFd.Failed("get the owner of a network namespace");
    }
}
