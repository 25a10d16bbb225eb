using Cavra.Actors.Access;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>Finds the targets that a runbook names, without planning it.</summary>
public static class NamedTargetFinder
{
    /// <summary>Lists their <see cref="AccessTarget.Key"/> values. An input has its default, and a label or pattern matches no key.</summary>
    public static ImmutableArray<string> ListKeys(Runbook runbook)
    {
        string? Resolve(string? text) => text is null
            ? null
            : InputTemplateParser.ReplaceTemplates(text, name => runbook.Inputs.FirstOrDefault(input => input.Name == name)?.Default ?? "?");

        var keys = new HashSet<string>(StringComparer.Ordinal);
        foreach (var step in runbook.EnumerateAllSteps().Select(entry => entry.Step))
        {
            var hosts = step.Hosts.SelectMany(selector => Resolve(selector)!.Split(',', StringSplitOptions.TrimEntries));
            var others = TargetReference.FromFields(Resolve(step.Cluster), Resolve(step.Database), Resolve(step.Target));
            keys.UnionWith(hosts.Select(host => AccessTarget.CreateKey(TargetKindNames.Host, host)));
            keys.UnionWith(others.Select(target => AccessTarget.CreateKey(target.Kind, target.Name)));
        }

        return [.. keys];
    }
}
