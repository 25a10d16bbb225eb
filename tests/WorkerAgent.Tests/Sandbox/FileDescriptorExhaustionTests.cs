using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>These tests briefly exhaust the file descriptors of the test process, so they must not run in parallel with other tests.</summary>
[Collection(CollectionName)]
[CollectionDefinition(CollectionName, DisableParallelization = true)]
public sealed class FileDescriptorExhaustionTests
{
    private const string CollectionName = "without free descriptors";
    private const int RlimitNoFile = 7;
    private const int TooManyOpenFilesErrno = 24;

    /// <summary>
    /// Regression: a sandbox that was still waiting at its start barrier was treated as exited, which caused a wait that could not succeed.
    /// </summary>
    [Fact]
    public void OpenIfExists_NoFreeDescriptors_ThrowsInsteadOfReturningNull()
    {
        using (ProcessFdHandle.OpenIfExists(Environment.ProcessId))
        {
            // Warm up, so that the runtime loads what it needs while descriptors are still available.
        }

        Should.Throw<Win32Exception>(() => RunWithoutFreeDescriptors(() => ProcessFdHandle.OpenIfExists(Environment.ProcessId)?.Dispose()))
            .NativeErrorCode.ShouldBe(TooManyOpenFilesErrno);
    }

    /// <summary>Regression: one failed accept disabled the step's network access for the rest of the step.</summary>
    [Fact]
    public async Task EgressProxy_DescriptorsAvailableAgain_ResumesAccepting()
    {
        using var target = new TcpListener(IPAddress.Loopback, 0);
        target.Start();
        using var sandboxListener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        sandboxListener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        sandboxListener.Listen(1);
        await using var proxy = new EgressProxy(
            [(sandboxListener, new PinnedNetworkTarget("target.invalid", IPAddress.Loopback, ((IPEndPoint)target.LocalEndpoint).Port))]);
        using var stepSocket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

        RunWithoutFreeDescriptors(() =>
        {
            stepSocket.Connect(sandboxListener.LocalEndPoint!);
            SpinWait.SpinUntil(() => proxy.LastError is not null, SandboxFixture.WaitTimeout).ShouldBeTrue();
        });

        proxy.LastError.ShouldMention("cannot accept ... connections");
        using var accepted = await target.AcceptSocketAsync().WaitAsync(SandboxFixture.WaitTimeout);
        await stepSocket.SendAsync("hello"u8.ToArray());
        var received = new byte[5];
        (await accepted.ReceiveAsync(received).WaitAsync(SandboxFixture.WaitTimeout)).ShouldBe(5);
    }

    private static unsafe void RunWithoutFreeDescriptors(Action action)
    {
        var limits = stackalloc ulong[2];
        var zeroLimit = stackalloc ulong[2];
        LibC.Prlimit(0, RlimitNoFile, null, limits).ShouldBe(0);
        zeroLimit[1] = limits[1];
        LibC.Prlimit(0, RlimitNoFile, zeroLimit, null).ShouldBe(0);
        try
        {
            action();
        }
        finally
        {
            _ = LibC.Prlimit(0, RlimitNoFile, limits, null);
        }
    }
}
