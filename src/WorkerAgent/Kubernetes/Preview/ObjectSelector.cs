using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>Evaluates a list request's label and field selectors for an object that the API server does not have.</summary>
internal static class ObjectSelector
{
    internal static bool IsSelected(KubernetesRequestInfo request, JsonObject item) =>
        Matches(request.GetParameter("labelSelector"), key => item.FindText("metadata", "labels", key))
        && Matches(request.GetParameter("fieldSelector"), key => item.FindText(key.Split('.')) ?? "");

    private static bool Matches(string? selector, Func<string, string?> getValue) => RequirementRegex.Matches(selector ?? "").All(requirement =>
    {
        var value = getValue(requirement.Groups["key"].Value);
        var isListed = requirement.Groups["values"].Value.Split(',', StringSplitOptions.TrimEntries).Contains(value, StringComparer.Ordinal);
        return requirement.Groups["operator"].Value.Trim() switch
        {
            "" => value is null == requirement.Groups["not"].Success,
            "!=" or "notin" => !isListed,
            _ => isListed,
        };
    });

    private static BoundedRegex RequirementRegex => field ??= new(
        @"(?<not>!\s*)?(?<key>[\w./-]+)(?:(?<operator>\s+(?:in|notin))\s*\((?<values>[^)]*)\)|\s*(?<operator>!=|==?)(?<values>[^,]*))?",
        RegexOptions.ExplicitCapture, limitMs: 2000);
}
