using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>JSON serializer options for the shared contract types and the API's own requests and responses.</summary>
internal static class ApiJsonSerialization
{
    /// <summary>The same options as <see cref="WireJson.Options"/>, but for any type.</summary>
    public static JsonSerializerOptions Options { get; } = CreateOptions();

    private static JsonSerializerOptions CreateOptions()
    {
        var options = new JsonSerializerOptions(WireJson.Options)
        {
            TypeInfoResolver = JsonTypeInfoResolver.Combine(WireJson.Options.TypeInfoResolver, new DefaultJsonTypeInfoResolver()),
        };
        options.Converters.Add(new EnumNameConverterFactory());
        options.MakeReadOnly();
        return options;
    }

    /// <summary>Gives snake_case names to an enum without a converter, so that the API never uses its numbers.</summary>
    private sealed class EnumNameConverterFactory : JsonConverterFactory
    {
        private readonly JsonStringEnumConverter _names = new(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);

        public override bool CanConvert(Type typeToConvert) =>
            typeToConvert.IsEnum && !typeToConvert.IsDefined(typeof(JsonConverterAttribute), inherit: false);

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            _names.CreateConverter(typeToConvert, options);
    }
}
