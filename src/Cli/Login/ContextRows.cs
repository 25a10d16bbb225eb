using System.Text.Json.Serialization;

namespace Cavra.Actors.Cli.Login;

/// <summary>The output of <c>cavra context list</c>.</summary>
internal sealed record ContextRows(List<ContextRow> Items);

internal sealed record ContextRow(string Name, bool Current, string Server, string? User, string? Tenant, bool LoggedIn);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(ContextRows))]
internal sealed partial class ContextRowsJsonContext : JsonSerializerContext;
