using Cavra.Actors.Access;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Application.Teams;

/// <summary>Restricts a proposed runbook like its targets, because a draft retells the incident that it was made from.</summary>
public sealed class ProposedRunbookAuthorizer(IRegistryDirectory<InventoryHost> hosts)
{
    private static readonly char[] Separators = [.. " \t\r\n\"'`,:;()[]{}<>"];

    public bool CanRead(AccessMap map, Actor reader, RunbookProposal proposal)
    {
        if (map.Rules.IsEmpty) return true;
        var scope = AccessScope.ForRunbook(proposal.RunbookId);
        if (reader.Subject != proposal.ProposedBy) scope = scope with { Targets = ListTargets(map, reader.Tenant, proposal.Source) };
        return map.CanReadDefinition(reader, scope);
    }

    /// <summary>Returns an ID that a team's runbook pattern matches if the text names that team's targets, so that it stays restricted.</summary>
    public string RestrictId(AccessMap map, Actor author, string runbookId, string source)
    {
        var covering = map.GetGrant(AccessPermission.View, new([], ListTargets(map, author.Tenant, source)));
        var patterns = map.ListEntries(covering.Entries & map.GetMemberships(author)).SelectMany(entry => entry.Runbooks).ToList();
        if (covering.IsOpen || patterns.Exists(pattern => AccessRule.MatchesPattern(pattern, runbookId))) return runbookId;
        var prefix = patterns.Find(pattern => pattern is ['r', 'b', '-', .., '*']);
        return prefix is null ? runbookId : RunbookDraftGenerator.CreateRunbookId(prefix[3..^1] + runbookId[3..]);
    }

    /// <summary>Finds names and selectors anywhere in the text, because a draft also has them in inputs, comments and output.</summary>
    private ImmutableArray<string> ListTargets(AccessMap map, TenantId tenant, string source)
    {
        var words = source.Split(Separators).SelectMany(word => word.Split('=', 2).Append(word)).Select(word => word.TrimEnd('.')).ToHashSet();
        var inventory = hosts.GetItems(tenant);
        var labels = inventory.Values.SelectMany(host => host.Labels.Keys).ToHashSet(StringComparer.Ordinal);
        var selected = from word in words
                       where word is [not '*', .., '*'] || (word.Split('=') is [var label, _] && labels.Contains(label.TrimEnd('!')))
                       from environment in Enum.GetValues<TargetEnvironment>()
                       from host in HostSelector.SelectHosts(word, inventory, environment).Hosts
                       select host.Name;
        words.UnionWith(selected.ToList());
        return [.. map.Targets.Values.Where(IsNamed).Select(target => target.Key)];

        bool IsNamed(AccessTarget target) => words.Contains(target.Name) || words.Contains(new TargetReference(target.Kind, target.Name).ToString());
    }
}
