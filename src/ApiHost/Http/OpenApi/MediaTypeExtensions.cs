using System.Text.Json.Nodes;
using Microsoft.OpenApi;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

internal static class MediaTypeExtensions
{
    /// <summary>Adds an example as an extension, because the writer omits <see cref="OpenApiMediaType.Example"/> if it is an empty object.</summary>
    public static OpenApiMediaType WithJsonExample(this OpenApiMediaType content, string json)
    {
        content.Extensions = new Dictionary<string, IOpenApiExtension> { ["example"] = new JsonNodeExtension(JsonNode.Parse(json)!) };
        return content;
    }
}
