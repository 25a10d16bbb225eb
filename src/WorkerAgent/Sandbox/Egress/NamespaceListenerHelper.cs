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
internal static class NamespaceListenerHelper
{
    /// <summary>The first command-line argument that selects the helper mode.</summary>
    internal const string ModeArgument = "--sandbox-listen";

    internal const string NsenterPath = "/usr/bin/nsenter";

    private const string ReadyPrefix = "listening";
    private const nint PidFdGetFdNumber = 438;
    private static readonly TimeSpan HelperTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Runs in the worker: starts the helper in the sandbox's network namespace and takes over its listening sockets.</summary>
    internal static async Task<List<Socket>> OpenListenersViaHelperAsync(int sandboxPid, IReadOnlyList<IPEndPoint> endpoints)
    {
        using var network = FileDescriptorHelper.OpenFile($"/proc/{sandboxPid}/ns/net", 0);
        using var userNamespace = OpenOwningUserNamespace(network);
        using var devNull = FileDescriptorHelper.OpenFile("/dev/null", LibC.OpenReadWrite);
        var (stdinRead, stdinWrite) = FileDescriptorHelper.CreatePipe();
        var (stdoutRead, stdoutWrite) = FileDescriptorHelper.CreatePipe();
        ProcessFdHandle helper;
        using (stdinRead)
        using (stdoutWrite)
        {
            string[] argv =
            [
                "nsenter", "--user=/proc/self/fd/3", "--net=/proc/self/fd/4", "--preserve-credentials", "--",
                .. WorkerExecutable.BuildArgv(WorkerExecutable.RuntimeFolder, WorkerExecutable.ProgramFolder,
                    [ModeArgument, .. endpoints.Select(endpoint => endpoint.ToString())]),
            ];
            string[] environment = [.. WorkerExecutable.EnvironmentVariables.Select(pair => $"{pair.Key}={pair.Value}")];
            var pid = await ProcessSpawnerThread.Shared.SpawnProcessAsync(
                NsenterPath, argv, environment, [stdinRead, stdoutWrite, devNull, userNamespace, network]);
            helper = ProcessFdHandle.OpenIfExists(pid) ?? throw new IOException("nsenter exited immediately");
        }

        using (stdinWrite)
        using (helper)
        using (var reader = new StreamReader(new FileStream(stdoutRead, FileAccess.Read, 1, isAsync: false)))
        {
            try
            {
                var line = await Task.Run(reader.ReadLine).WaitAsync(HelperTimeout) ?? "";
                if (!line.StartsWith(ReadyPrefix, StringComparison.Ordinal))
                    throw new IOException($"the network helper did not start: {line}");
                return
                [
                    .. line[ReadyPrefix.Length..]
                        .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                        .Select(number => DuplicateSocket(helper, int.Parse(number, CultureInfo.InvariantCulture))),
                ];
            }
            catch (TimeoutException e)
            {
                throw new IOException($"the network helper was not ready within {HelperTimeout.TotalSeconds:0} s", e);
            }
            finally
            {
                helper.Kill();
                helper.WaitForExit(HelperTimeout);
                helper.ReapIfExited();
            }
        }
    }

    /// <summary>
    /// Runs in the helper process: listens on the given endpoints, prints the descriptor numbers and waits for the worker to end it.
    /// </summary>
    internal static int RunHelperProcess(IEnumerable<string> endpoints)
    {
        try
        {
            var sockets = NamespaceListenerFactory.ListenInCurrentNamespace([.. endpoints.Select(IPEndPoint.Parse)]);
            Console.WriteLine($"{ReadyPrefix} {string.Join(' ', sockets.Select(socket => (int)socket.Handle))}");
            _ = Console.In.Read();
            return 0;
        }
        catch (Exception error) when (error is SocketException or System.ComponentModel.Win32Exception)
        {
            Console.WriteLine(error.Message);
            return 1;
        }
    }

    private static Socket DuplicateSocket(ProcessFdHandle helper, int descriptor)
    {
        var fd = helper.DuplicateDescriptor(PidFdGetFdNumber, descriptor);
        return fd >= 0 ? new Socket(new SafeSocketHandle(fd, ownsHandle: true)) : throw FileDescriptorHelper.CreateErrnoException("pidfd_getfd");
    }

    private static unsafe SafeFileHandle OpenOwningUserNamespace(SafeFileHandle network)
    {
        const uint getUserNamespace = 0xb701;
        var fd = LibC.Ioctl((int)network.DangerousGetHandle(), getUserNamespace, null);
        return fd >= 0
            ? new SafeFileHandle(fd, ownsHandle: true)
            : throw FileDescriptorHelper.CreateErrnoException("get the owner of a network namespace");
    }
}
