using System.Net.Mime;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Http.Metadata;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Sets the limits of a route or group, and the details that the OpenAPI document cannot take from the handler's signature.</summary>
internal static class RouteDescriptionExtensions
{
    extension<TBuilder>(TBuilder builder)
        where TBuilder : IEndpointConventionBuilder
    {
        /// <summary>Sets the status of a successful response.</summary>
        public TBuilder WithStatus(int status) => Describe(builder, route => route.Status = status);

        public TBuilder ProducesContent(string mediaType) => Describe(builder, route => route.ResponseMediaType = mediaType);

        /// <summary>Lists error codes that the route can return in addition to the generic ones.</summary>
        public TBuilder ProducesErrors(params IEnumerable<ApiError> codes) => Describe(builder, route => route.ErrorCodes.AddRange(codes));

        public TBuilder WithResponseExample(string json) => Describe(builder, route => route.ResponseExample = json);

        public TBuilder WithResponseHeader(string name, string description, bool isInteger = false) =>
            Describe(builder, route => route.ResponseHeaders.Add((name, description, isInteger)));

        public TBuilder WithPlainErrors() => Describe(builder, route => route.UsesPlainErrors = true);

        /// <summary>Accepts an <c>Idempotency-Key</c> header, which the handler finds in <see cref="ApiCaller.Idempotency"/>.</summary>
        public TBuilder WithIdempotencyKey() => Describe(builder, route => route.SupportsIdempotencyKey = true);

        /// <summary>Describes the <c>If-Match</c> header on a route whose response is not <see cref="IVersioned"/>.</summary>
        public TBuilder WithIfMatch() => Describe(builder, route => route.SupportsIfMatch = true);

        public TBuilder WithRequestExample(string example) => Describe(builder, route => route.BodyExample = example);

        public TBuilder WithBodyLimit(int maxBytes) => Describe(builder, route => route.MaxBodyBytes = maxBytes);

        /// <summary>Binds a missing body as an empty object.</summary>
        public TBuilder AllowEmptyBody() => Describe(builder, route => route.AllowsEmptyBody = true);

        /// <summary>Accepts no body or an empty object, and refuses any field.</summary>
        public TBuilder AcceptsEmptyBody()
        {
            builder.WithMetadata(new AcceptsMetadata([MediaTypeNames.Application.Json], typeof(EmptyRequest)));
            builder.AllowEmptyBody().WithRequestExample("{}");
            return DescribeJsonBody(builder, route => route.BodyType = typeof(EmptyRequest));
        }

        /// <summary>Describes the media types of a body that the handler reads.</summary>
        public TBuilder AcceptsContent(params string[] mediaTypes) => Describe(builder, route => route.BodyMediaTypes = mediaTypes);

        /// <summary>Describes a JSON body whose format is defined outside this API.</summary>
        public TBuilder AcceptsAnyJson() => Describe(builder, route => route.DefaultToJsonBody());

        /// <summary>Describes a JSON body that the handler checks against its own schema.</summary>
        public TBuilder AcceptsSchema(string name, Func<JsonObject> createSchema) =>
            DescribeJsonBody(builder, route => (route.BodyName, route.BodySchema) = (name, createSchema));

        public TBuilder AcceptsSchema(string name, Func<ObjectShape> createShape) => builder.AcceptsSchema(name, () => ToJsonSchema(createShape()));

        /// <summary>Describes a JSON body that the handler reads with <see cref="RequestChecker.ReadFields"/>.</summary>
        public TBuilder AcceptsFields(string name, IReadOnlyList<RequestField> fields) =>
            DescribeJsonBody(builder, route => (route.BodyName, route.BodyFields) = (name, fields));

        public TBuilder IgnoreUnknownQuery() => Describe(builder, route => route.IgnoresUnknownQuery = true);
    }

    /// <summary>Describes the response of a handler that writes its own JSON.</summary>
    public static IEndpointConventionBuilder ProducesJson<T>(this IEndpointConventionBuilder builder) =>
        builder.WithMetadata(new ProducesResponseTypeMetadata(StatusCodes.Status200OK, typeof(T), [MediaTypeNames.Application.Json]));

    /// <summary>Sets the query parameters of a handler that has no <see cref="Query{T}"/> parameter.</summary>
    /// <param name="isChecked">False if the handler checks them itself.</param>
    public static IEndpointConventionBuilder WithQuery<T>(this IEndpointConventionBuilder builder, bool isChecked = true)
        where T : class, IApiRequest => Describe(builder, route => (route.QueryType, route.IsQueryChecked) = (typeof(T), isChecked));

    private static TBuilder Describe<TBuilder>(TBuilder builder, Action<RouteDescription> edit)
        where TBuilder : IEndpointConventionBuilder
    {
        builder.Add(endpoint => edit(RouteDescription.From(endpoint)));
        return builder;
    }

    private static TBuilder DescribeJsonBody<TBuilder>(TBuilder builder, Action<RouteDescription> edit)
        where TBuilder : IEndpointConventionBuilder => Describe(builder.AcceptsAnyJson(), edit);

    private static JsonObject ToJsonSchema(ObjectShape shape)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes)) JsonSchemaWriter.WriteShape(json, shape);
        return JsonNode.Parse(bytes.ToArray())!.AsObject();
    }
}
