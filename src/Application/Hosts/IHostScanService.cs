using Cavra.Actors.Application.Registries;
using Cavra.Actors.Hosts;

namespace Cavra.Actors.Application.Hosts;

/// <summary>Fetches the SSH host keys of an inventory host.</summary>
public interface IHostScanService
{
    Task<EditResult<HostKeyScan>> ScanAsync(InventoryHost host, CancellationToken cancellationToken);
}

/// <summary>An SSH host key that a host presented.</summary>
/// <param name="Key">The key, in the format <c>TYPE BASE64</c>.</param>
/// <param name="Fingerprint">The SHA-256 fingerprint, as <c>ssh-keygen -l</c> prints it.</param>
public sealed record ScannedHostKey(string Key, string Fingerprint);

/// <summary>The keys that a host presented. They are not authenticated, so compare the fingerprints on the host before you save them.</summary>
/// <param name="Keys">The host's keys, sorted by type.</param>
public sealed record HostKeyScan(ImmutableArray<ScannedHostKey> Keys);
