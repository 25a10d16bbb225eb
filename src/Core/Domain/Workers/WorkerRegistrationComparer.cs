using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Workers;

/// <summary>Compares worker registrations, so that a worker that reconnects unchanged causes no database write.</summary>
internal static class WorkerRegistrationComparer
{
    public static bool AreEquivalent(AgentRegistration a, AgentRegistration b) =>
        a.CertificateKey == b.CertificateKey
        && a.PresentedKey == b.PresentedKey
        && a.NetworkSegment == b.NetworkSegment
        && a.MaxConcurrency == b.MaxConcurrency
        && a.Version == b.Version
        && a.InProcess == b.InProcess
        && a.Capabilities.AsSpan().SequenceEqual(b.Capabilities.AsSpan())
        && a.Environments.AsSpan().SequenceEqual(b.Environments.AsSpan())
        && a.Sandbox.AsSpan().SequenceEqual(b.Sandbox.AsSpan())
        && a.Tenants.AsSpan().SequenceEqual(b.Tenants.AsSpan())
        && a.Labels.Count == b.Labels.Count
        && a.Labels.All(label => b.Labels.TryGetValue(label.Key, out var value) && value == label.Value);
}
