using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>These tests briefly exhaust the file descriptors of the test process, so they must not run in parallel with other tests.</summary>
[Collection(Alone)]
[CollectionDefinition(Alone, DisableParallelization = true)]
public sealed class ExhaustedProcessTests
{
    private const string Alone = "without free descriptors";
    private const int OpenFiles = 7;
    private const int TooManyFiles = 24;

    /// <summary>
    /// Regression: a sandbox that was still waiting at its start barrier was treated as exited, which caused a wait that could not succeed.
    /// </summary>
    [Fact]
    public void ProcessThatCannotBeLookedAt_IsNotTakenForOneThatHasEnded()
    {
        using (ProcessFdHandle.OpenIfExists(Environment.ProcessId))
        {
            // Warm up, so that the runtime loads what it needs while descriptors are still available.
        }

        Should.Throw<Win32Exception>(() => WithoutFreeDescriptors(() => ProcessFdHandle.OpenIfExists(Environment.ProcessId)?.Dispose()))
            .NativeErrorCode.ShouldBe(TooManyFiles);
    }

    /// <summary>Regression: one failed accept disabled the step's network access for the rest of the step.</summary>
    [Fact]
    public async Task NetworkTarget_IsReachedAgain_WhenDescriptorsAreFree()
    {
        using var target = new TcpListener(IPAddress.Loopback, 0);
        target.Start();
        using var inside = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        inside.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        inside.Listen(1);
        await using var proxy = new EgressProxy([(inside, new PinnedNetworkTarget("target.invalid", IPAddress.Loopback, ((IPEndPoint)target.LocalEndpoint).Port))]);
        using var step = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

        WithoutFreeDescriptors(() =>
        {
            step.Connect(inside.LocalEndPoint!);
            SpinWait.SpinUntil(() => proxy.LastError is not null, SandboxFixture.Generous).ShouldBeTrue();
        });

        proxy.LastError.ShouldStartWith("the proxy cannot accept the step's network connections right now: ");
        using var reached = await target.AcceptSocketAsync().WaitAsync(SandboxFixture.Generous);
        await step.SendAsync("hello"u8.ToArray());
        var received = new byte[5];
        (await reached.ReceiveAsync(received).WaitAsync(SandboxFixture.Generous)).ShouldBe(5);
    }

    private static unsafe void WithoutFreeDescriptors(Action act)
    {
        var limits = stackalloc ulong[2];
        var none = stackalloc ulong[2];
        LibC.Prlimit(0, OpenFiles, null, limits).ShouldBe(0);
        none[1] = limits[1];
        LibC.Prlimit(0, OpenFiles, none, null).ShouldBe(0);
        try
        {
            act();
        }
        finally
        {
            _ = LibC.Prlimit(0, OpenFiles, limits, null);
        }
    }
}
