using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Network;
using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// Applies <c>denied_hosts</c>. On the worker, the sandbox limits a step to its <c>network</c> field. Hosts and pods have no such limit,
/// so there the addresses in the command count.
/// </summary>
internal static class DeniedHostChecker
{
    public const string RuleId = "network.denied-host";

    public static IEnumerable<RuleHit> FindDenials(PolicyQuestion question, CommandAnalysisResult facts, PolicyData data)
    {
        var named = facts.Commands.SelectMany(command => command.Destinations).ToList();
        if (question.Database is { } database)
            named.Add(HostNameNormalizer.Normalize(database.ToHost().Address));
        if (named.Count == 0 && question.Network.IsEmpty)
            return [];
        var denied = data.DeniedHosts.Select(HostNameNormalizer.Normalize).ToHashSet(StringComparer.Ordinal);
        return question.Network.Where(target => denied.Contains(HostNameNormalizer.Normalize(target[..Math.Max(0, target.LastIndexOf(':'))])))
            .Concat(named.Where(denied.Contains).Distinct(StringComparer.Ordinal))
            .Select(target => new RuleHit(RuleId, $"Steps are not allowed to connect to {target}."));
    }
}
