using System.ComponentModel;
using System.ComponentModel.DataAnnotations;

namespace Cavra.Actors.ApiHost.Http.Requests;

/// <summary>
/// Marks a record that is a request body, a part of one, or a query. Each settable property is a field, and its attributes validate and
/// describe it. A field that is absent or null keeps the property's initial value.
/// </summary>
internal interface IApiRequest;

/// <summary>A body without fields.</summary>
internal sealed record EmptyRequest : IApiRequest;

/// <summary>A query without parameters.</summary>
internal sealed record NoQuery : IApiRequest;

/// <summary>The paging parameters that every list accepts.</summary>
internal record PageQuery : IApiRequest
{
    public const int DefaultLimit = 50;

    [Range(1, 200), Description("Page size (default: 50)")]
    public int Limit { get; init; } = DefaultLimit;

    [Description("The next_cursor value from the previous page")]
    public string? Cursor { get; init; }
}
