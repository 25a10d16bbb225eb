using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Hosts;

/// <summary>
/// Notifies a session that an SSH certificate was signed. The server sends this frame before the worker receives the certificate. It is not
/// part of the worker protocol, so a worker cannot send it.
/// </summary>
[GenerateSerializer, Alias("cavra.certificate-frame"), Immutable]
public sealed record CertificateFrame : SessionFrame
{
    [Id(0)] public required int StepNumber { get; init; }
    [Id(1)] public required int Attempt { get; init; }
    [Id(2)] public required bool IsRollback { get; init; }
    [Id(3)] public required string Host { get; init; }
    [Id(4)] public required string Login { get; init; }
    [Id(5)] public required string Account { get; init; }
    [Id(6)] public required string Serial { get; init; }
    [Id(7)] public required string Fingerprint { get; init; }
    [Id(8)] public required ImmutableArray<string> Authorities { get; init; }
    [Id(9)] public required DateTimeOffset ValidUntil { get; init; }
    [Id(10)] public string? VaultRequestId { get; init; }
}
