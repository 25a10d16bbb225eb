using System.Text.Json.Nodes;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Dependents;

/// <summary>The parts of a StatefulSet that decide which volume claims its controller deletes.</summary>
internal sealed class StatefulSetClaims(JsonObject set)
{
    internal string Name => $"{set["metadata"]?["name"]}";

    internal bool DeletesWhenDeleted => Spec?["persistentVolumeClaimRetentionPolicy"]?["whenDeleted"]?.ToString() == "Delete";

    internal bool DeletesWhenScaled => Spec?["persistentVolumeClaimRetentionPolicy"]?["whenScaled"]?.ToString() == "Delete";

    internal (int Start, int Count) Ordinals => ((int?)Spec?["ordinals"]?["start"] ?? 0, (int?)Spec?["replicas"] ?? 1);

    private JsonNode? Spec => set["spec"];

    internal bool HasReplica(int ordinal) => ordinal >= Ordinals.Start && ordinal - Ordinals.Start < Ordinals.Count;

    /// <summary>Returns the ordinal in a claim's name, <c>TEMPLATE-SET-ORDINAL</c>, or null if the claim does not belong to the set.</summary>
    internal int? FindOrdinal(string claimName)
    {
        var dash = claimName.LastIndexOf('-');
        return dash > 0 && int.TryParse(claimName.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var ordinal)
            && (Spec?["volumeClaimTemplates"] as JsonArray ?? []).Any(template => $"{template?["metadata"]?["name"]}-{Name}" == claimName[..dash])
            ? ordinal
            : null;
    }
}
