using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>Converts a Rundeck job's node filters to a host selector and its dispatch options to a rollout.</summary>
internal static class RundeckNodes
{
    // `excludeFilterUncheck` affects only the UI, and `excludePrecedence` applies only to filters from old releases.
    private static readonly HashSet<string> Known = new(StringComparer.OrdinalIgnoreCase)
    {
        "filter", "filterExclude", "include", "exclude", "dispatch", "excludeFilterUncheck", "excludePrecedence",
    };

    internal static (string? Hosts, DraftRollout? Rollout) Read(RawMap job, RundeckOptions options, RunbookDraft draft)
    {
        var filters = job["nodefilters"] switch
        {
            RawMap map => map,
            // Hand-written jobs may put the filter string directly under `nodefilters`.
            RawScalar { Text.Length: > 0 } text => new RawMap(text.Line, [new RawField(text.Line, "filter", text)]),
            _ => new RawMap(job.Line, []),
        };
        var parts = filters.Fields.Where(f => !f.Name.Equals("dispatch", StringComparison.OrdinalIgnoreCase) && !RundeckJob.IsEmpty(f.Value)).ToList();
        if (!parts.Exists(f => f.Name is "filter" or "filterExclude" or "include" or "exclude"))
        {
            draft.Miss(job.Line, "running on the Rundeck server itself (the job has no node filter)",
                "the steps run in a sandbox on a worker; specify 'hosts', or set 'connector: host' to run them on the worker's own machine");
            return default;
        }

        foreach (var part in parts.Where(f => !Known.Contains(f.Name)))
            draft.Open(part.Line, $"{part.Name} in nodefilters", "add an equivalent selector to the 'hosts' field");
        var hosts = Hosts(parts, options, draft);
        var dispatch = filters["dispatch"] as RawMap;
        if (new DraftStep(0, "") { Hosts = hosts }.HasSeveralHosts) Order(dispatch, draft);
        return (hosts, Rollout(dispatch, draft));
    }

    private static string Hosts(List<RawField> parts, RundeckOptions options, RunbookDraft draft)
    {
        var selector = new RundeckSelector(options, draft);
        // Rundeck ignores the legacy `include` and `exclude` filters when `filter` is present.
        var isNew = parts.Exists(f => f.Name == "filter");
        var filters = parts.Where(f => f.Name is "filter" or "filterExclude" || (!isNew && f.Name is "include" or "exclude")).ToList();
        var isSaid = filters.TrueForAll(f => Text(f.Value) is { } text
            && (f.Name is "filter" or "include" ? selector.Include(text) : selector.Exclude(text)));
        if (isSaid && selector.Write() is { } hosts) return hosts;
        var shown = string.Join(" and ", filters.Select(f => $"{(f.Name == "filter" ? "" : f.Name + " ")}{Text(f.Value) ?? "(a list)"}".Trim()));
        draft.Open(
            filters[0].Line,
            $"the node filter {shown}",
            "set 'hosts' to host names (web-1, web-2) or labels (group=web, site=fra); until then, the operator selects hosts for each run"
        );
        return draft.HostsInput(filters[0].Line);
    }

    /// <summary>Returns a filter as a single string. Older files use a mapping of attributes instead.</summary>
    private static string? Text(RawNode value) => value switch
    {
        RawScalar text => text.Text.Trim(),
        RawMap map when map.Fields.All(f => ValueOf(f.Value) is not null) =>
            string.Join(' ', map.Fields.Where(f => !RundeckJob.IsEmpty(f.Value)).Select(f => $"{f.Name}: {ValueOf(f.Value)}")),
        _ => null,
    };

    private static string? ValueOf(RawNode value) => value switch
    {
        RawScalar text => text.Text,
        RawList list when list.Items.All(i => i is RawScalar) => string.Join(',', list.Items.Cast<RawScalar>().Select(i => i.Text)),
        _ => null,
    };

    private static void Order(RawMap? dispatch, RunbookDraft draft)
    {
        foreach (var part in dispatch?.Fields ?? [])
        {
            if (part.Name == "rankAttribute" || (part.Name == "rankOrder" && part.Value is RawScalar { Text: "descending" }))
                draft.Open(part.Line, $"{part.Name}: {(part.Value as RawScalar)?.Text}",
                    "hosts are processed in name order; if you need a different order, add a step for each host");
        }
    }

    private static DraftRollout? Rollout(RawMap? dispatch, RunbookDraft draft)
    {
        if (dispatch is null) return null;
        var threads = dispatch.Text("threadcount");
        if (threads is not null && (!int.TryParse(threads, out var count) || count < 1))
        {
            draft.Miss(dispatch["threadcount"]!.Line, $"threadcount: {threads}", "set 'rollout: {at_once: N}', where N is a number or a percentage");
            threads = null;
        }

        if (dispatch.IsYes("successOnEmptyNodeFilter"))
            draft.Miss(dispatch.Line, "successOnEmptyNodeFilter", "a selector that matches no hosts is always an error");
        var rollout = new DraftRollout(threads is "1" ? null : threads, dispatch.IsYes("keepgoing") ? "100%" : null);
        return rollout == new DraftRollout() ? null : rollout;
    }
}
