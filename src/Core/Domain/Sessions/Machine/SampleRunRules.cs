using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps sample data from workers. Its made-up addresses can belong to someone's real machines.</summary>
internal static class SampleRunRules
{
    public static bool IsSample(Session session) => session is { IdempotencyKey: SampleMarks.IdempotencyKey, TraceId: SampleMarks.TraceId };

    /// <summary>Returns why no worker may get the run, or null.</summary>
    public static string? FindObjection(Session session)
    {
        if (IsSample(session))
            return "this run is sample data from `cavra demo history`, which is never executed";
        var sampleHost = session.Plan.Steps.Where(step => !step.Hosts.IsDefaultOrEmpty).SelectMany(step => step.Hosts)
            .SelectMany(host => host.ConnectionChain).FirstOrDefault(host => host.KeyCredential == SampleMarks.CredentialId);
        return sampleHost is null
            ? null
            : $"{sampleHost.Name} is a sample host, to which Cavra never connects. To remove it, run `cavra demo history --remove`";
    }
}
