using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Approvals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>
/// Selects the step fields that tools return for the full form of a run. The API serializes only these fields for a tool's request, because
/// parsing all fields of 10,000 steps and discarding most of them would take hundreds of megabytes.
/// </summary>
internal static class McpStepProjection
{
    private static readonly string[] Routes = ["/api/v1/executions", "/api/v1/executions/{id}", "/api/v1/executions/{id}/cancel", UndoTools.Route];

    private static readonly string[] Fields =
    [
        "step_number", "name", "state", "reason", "outcome", "detail", "exit_code", "execution_ms", "hosts", "outputs", "fields", "is_unchanged",
        "effect", "is_preview", "serves_step", "step_id", "preview_id", "connector", "target",
    ];

    private static readonly ResponseJsonFeature Feature = CreateFeature();

    /// <summary>Applies the projection to an in-process request if its response is the full form of one or more runs.</summary>
    public static void ApplyToRequest(HttpContext context, string route)
    {
        if (Routes.Contains(route, StringComparer.Ordinal) && !context.Request.Query.ContainsKey(ViewParameter.Name))
            context.Features.Set(Feature);
    }

    private static ResponseJsonFeature CreateFeature()
    {
        var options = new JsonSerializerOptions(ApiJsonSerialization.Options)
        {
            TypeInfoResolver = ApiJsonSerialization.Options.TypeInfoResolver!.WithAddedModifier(KeepSelectedFields),
        };
        // Only read-only options cache their metadata.
        options.MakeReadOnly();
        return new(options);
    }

    private static void KeepSelectedFields(JsonTypeInfo type)
    {
        // These lists have an entry for each step that the approval covers, and no tool returns them.
        if (type.Type == typeof(ApprovalView))
            foreach (var property in type.Properties.Where(p => p.Name is "commands" or "attempts").ToList()) type.Properties.Remove(property);
        if (type.Type != typeof(StepView)) return;
        var selected = Fields.Select(name => type.Properties.Single(p => p.Name == name)).ToList();
        type.Properties.Clear();
        foreach (var property in selected)
        {
            property.ShouldSerialize ??= static (_, value) => value is not null;
            type.Properties.Add(property);
        }
    }
}
