using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Hosts;

/// <summary>
/// A certificate was signed for a run, as the API host tells the session before the worker has it. Not a frame of the channel: an agent cannot
/// send it.
/// </summary>
[GenerateSerializer, Alias("cavra.certificate-frame"), Immutable]
public sealed record CertificateFrame : SessionFrame
{
#pragma warning disable CS1591 // As the event certificate.issued has them (docs/reference/events.md).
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
#pragma warning restore CS1591
}
