using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Hosts;
using Cavra.Actors.Installation.Processes;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Silo.Hosts;

/// <summary>Limits which addresses the server scans for SSH host keys, and how many at once.</summary>
internal sealed class HostScanService(SiloSettings settings) : IHostScanService, IDisposable
{
    private const int MaxConcurrentScans = 4;
    private const int MaxAddresses = 4;
    private static readonly TimeSpan ScanTimeout = TimeSpan.FromSeconds(25);
    private static readonly IPNetwork[] LocalNetworks = [IPNetwork.Parse("0.0.0.0/8"), IPNetwork.Parse("169.254.0.0/16")];

    private readonly SemaphoreSlim _slots = new(MaxConcurrentScans);

    public void Dispose() => _slots.Dispose();

    public async Task<EditResult<HostKeyScan>> ScanAsync(InventoryHost host, CancellationToken cancellationToken)
    {
        if (host.JumpHost is { } jumpHost)
            return Fail($"{host.Name} is behind the jump host {jumpHost}. Run ssh-keyscan on {jumpHost}, then add the keys to {host.Name}.");
        if (!await _slots.WaitAsync(TimeSpan.Zero, cancellationToken))
            return EditResult<HostKeyScan>.FromRefusal(ApiError.Overloaded, "Too many host key scans are running. Try again in a few seconds.");
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(ScanTimeout);
        try
        {
            return await ScanAddressesAsync(host, await Dns.GetHostAddressesAsync(host.Address, timeout.Token), timeout.Token);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return Fail($"The Cavra server cannot resolve {host.Address}. Check the host's address.");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return FailWithNoKey(host);
        }
        finally
        {
            _slots.Release();
        }
    }

    private async Task<EditResult<HostKeyScan>> ScanAddressesAsync(InventoryHost host, IPAddress[] addresses, CancellationToken cancellationToken)
    {
        if (addresses.FirstOrDefault(address => !IsAllowed(address, host.Port)) is { } blocked)
            return Fail(
                $"The Cavra server is not allowed to connect to {blocked}, because it is a loopback, link-local or cloud metadata address. Run "
                    + $"`cavra host scan {host.Name}`, or add {new IPEndPoint(blocked, host.Port)} to CAVRA_CONNECTORS__ALLOW_PRIVATE.");
        // Scan the addresses that were checked. A second lookup of the name could return different ones.
        foreach (var address in addresses.Take(MaxAddresses))
        {
            var scan = await new HostKeyScanner().ScanAsync(address.ToString(), host.Port, cancellationToken);
            if (scan.Outcome == ProgramOutcome.NotStarted)
                return Fail($"ssh-keyscan is not installed on the Cavra server. Install the OpenSSH client, or run `cavra host scan {host.Name}`.");
            // Never report the scan's error. It can contain the banner of whichever service listens on the port.
            if (scan.Keys.IsEmpty) continue;
            var keys = scan.Keys.Select(key => new ScannedHostKey(key, InventoryHost.ComputeKeyFingerprint(key)));
            return new(new HostKeyScan([.. keys]));
        }

        return FailWithNoKey(host);
    }

    // Hosts are usually on private networks, so only the addresses of the server's own machine and of its cloud provider are blocked.
    private bool IsAllowed(IPAddress address, int port)
    {
        var plain = EgressAddressClassifier.UnwrapEmbeddedIPv4(address);
        var isLocal = IPAddress.IsLoopback(plain) || plain.IsIPv6LinkLocal || plain.Equals(IPAddress.IPv6Any)
            || LocalNetworks.Any(network => network.Contains(plain)) || EgressAddressClassifier.IsMetadataService(plain);
        return !isLocal || settings.Notifications.AllowedPrivateTargets.Contains(new IPEndPoint(address, port).ToString());
    }

    private static EditResult<HostKeyScan> FailWithNoKey(InventoryHost host) => Fail(
        $"{host.Address} port {host.Port} returned no host key. Check that an SSH server is listening there. If the Cavra server cannot "
            + $"reach the host, run `cavra host scan {host.Name}` on a machine that can.");

    private static EditResult<HostKeyScan> Fail(string detail) => EditResult<HostKeyScan>.FromRefusal(ApiError.HostScanFailed, detail);
}
