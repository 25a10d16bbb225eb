using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>Converts a Rundeck job's node filters to a host selector and its dispatch options to a rollout.</summary>
internal static class RundeckNodeFilterImporter
{
    // `excludeFilterUncheck` affects only the UI, and `excludePrecedence` applies only to filters from old releases.
    private static readonly HashSet<string> KnownFields = new(StringComparer.OrdinalIgnoreCase)
    {
        "filter", "filterExclude", "include", "exclude", "dispatch", "excludeFilterUncheck", "excludePrecedence",
    };

    internal static (string? Hosts, DraftRollout? Rollout) ReadHostsAndRollout(RawMap job, RundeckOptionImporter options, RunbookDraft draft)
    {
        var filters = job["nodefilters"] switch
        {
            RawMap map => map,
            // Hand-written jobs may put the filter string directly under `nodefilters`.
            RawScalar { Text.Length: > 0 } text => new RawMap(text.Line, [new RawField(text.Line, "filter", text)]),
            _ => new RawMap(job.Line, []),
        };
        var parts = filters.Fields.Where(
            f => !f.Name.Equals("dispatch", StringComparison.OrdinalIgnoreCase) && !RundeckJobImporter.IsEmpty(f.Value)).ToList();
        if (!parts.Exists(f => f.Name is "filter" or "filterExclude" or "include" or "exclude"))
        {
            draft.ReportMissing(job.Line, "running on the Rundeck server itself (the job has no node filter)",
                "the steps run in a sandbox on a worker; specify 'hosts', or set 'connector: host' to run them on the worker's own machine");
            return default;
        }

        foreach (var part in parts.Where(f => !KnownFields.Contains(f.Name)))
            draft.AddOpenPoint(part.Line, $"{part.Name} in nodefilters", "add an equivalent selector to the 'hosts' field");
        var hosts = BuildHostSelector(parts, options, draft);
        var dispatch = filters["dispatch"] as RawMap;
        if (new DraftStep(0, "") { Hosts = hosts }.CanTargetMultipleHosts) ReportCustomHostOrder(dispatch, draft);
        return (hosts, ReadRollout(dispatch, draft));
    }

    private static string BuildHostSelector(List<RawField> parts, RundeckOptionImporter options, RunbookDraft draft)
    {
        var selector = new RundeckSelectorBuilder(options, draft);
        // Rundeck ignores the legacy `include` and `exclude` filters when `filter` is present.
        var hasModernFilter = parts.Exists(f => f.Name == "filter");
        var filters = parts.Where(f => f.Name is "filter" or "filterExclude" || (!hasModernFilter && f.Name is "include" or "exclude")).ToList();
        var isTranslated = filters.TrueForAll(f => GetFilterText(f.Value) is { } text
            && (f.Name is "filter" or "include" ? selector.TryAddIncludeFilter(text) : selector.TryAddExcludeFilter(text)));
        if (isTranslated && selector.BuildSelector() is { } hosts)
            return hosts;
        var description = string.Join(
            " and ", filters.Select(f => $"{(f.Name == "filter" ? "" : f.Name + " ")}{GetFilterText(f.Value) ?? "(a list)"}".Trim()));
        draft.AddOpenPoint(
            filters[0].Line,
            $"the node filter {description}",
            "set 'hosts' to host names (web-1, web-2) or labels (group=web, site=fra); otherwise, the operator must select hosts for each run"
        );
        return draft.GetOrAddHostsInput(filters[0].Line);
    }

    /// <summary>Returns a filter as a single string. Older files use a mapping of attributes instead.</summary>
    private static string? GetFilterText(RawNode value) => value switch
    {
        RawScalar text => text.Text.Trim(),
        RawMap map when map.Fields.All(f => GetAttributeValue(f.Value) is not null) =>
            string.Join(' ', map.Fields.Where(f => !RundeckJobImporter.IsEmpty(f.Value)).Select(f => $"{f.Name}: {GetAttributeValue(f.Value)}")),
        _ => null,
    };

    private static string? GetAttributeValue(RawNode value) => value switch
    {
        RawScalar text => text.Text,
        RawList list when list.Items.All(i => i is RawScalar) => string.Join(',', list.Items.Cast<RawScalar>().Select(i => i.Text)),
        _ => null,
    };

    private static void ReportCustomHostOrder(RawMap? dispatch, RunbookDraft draft)
    {
        foreach (var part in dispatch?.Fields ?? [])
        {
            if (part.Name == "rankAttribute" || (part.Name == "rankOrder" && part.Value is RawScalar { Text: "descending" }))
                draft.AddOpenPoint(part.Line, $"{part.Name}: {(part.Value as RawScalar)?.Text}",
                    "hosts are processed in name order; if you need a different order, add a step for each host");
        }
    }

    private static DraftRollout? ReadRollout(RawMap? dispatch, RunbookDraft draft)
    {
        if (dispatch is null) return null;
        var threads = dispatch.GetText("threadcount");
        if (threads is not null && (!int.TryParse(threads, out var count) || count < 1))
        {
            draft.ReportMissing(
                dispatch["threadcount"]!.Line, $"threadcount: {threads}", "set 'rollout: {at_once: N}', where N is a number or a percentage");
            threads = null;
        }

        if (dispatch.IsFieldTruthy("successOnEmptyNodeFilter"))
            draft.ReportMissing(dispatch.Line, "successOnEmptyNodeFilter", "Cavra always reports an error if a host selector matches no hosts");
        var rollout = new DraftRollout(threads is "1" ? null : threads, dispatch.IsFieldTruthy("keepgoing") ? "100%" : null);
        return rollout == new DraftRollout() ? null : rollout;
    }
}
