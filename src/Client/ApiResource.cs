using System.Runtime.CompilerServices;

namespace Cavra.Actors.Client;

/// <summary>A path that lists items of one type.</summary>
public interface IApiCollection<TItem>
{
    string Path { get; }

    /// <summary>Returns every item, as one page.</summary>
    Task<IApiPage<TItem>> GetAllItemsAsync(CancellationToken cancellationToken);
}

/// <summary>A path of the API. The generated subclasses have the path's operations and lead to the paths below it.</summary>
public abstract class ApiResource(ApiTransport transport, string path)
{
    private const long MaxPageSize = 200;

    /// <summary>The path relative to the server's URL, such as <c>/api/v1/hosts/web-1</c>.</summary>
    public string Path { get; } = path;

    private protected ApiTransport Transport { get; } = transport;

    private protected string GetItemPath(string id) => $"{Path}/{Uri.EscapeDataString(id)}";

    private protected string GetItemPath(long id) => GetItemPath(id.ToString(CultureInfo.InvariantCulture));

    private protected string AddQuery(ApiOptions? options) => Path + options?.FormatQuery();

    private protected Task<byte[]> GetBytesAsync(ApiOptions? options, CancellationToken cancellationToken) =>
        Transport.SendForBytesAsync(new(HttpMethod.Get, AddQuery(options)), cancellationToken);

    private protected Task<T> SendAsync<T>(HttpMethod method, HttpContent? body, ApiOptions? options, CancellationToken cancellationToken)
        where T : IApiModel<T> => Transport.SendAsync<T>(CreateCall(method, body, options), cancellationToken);

    private protected Task<T> SendWithKeyAsync<T>(HttpMethod method, HttpContent? body, ApiOptions? options, CancellationToken cancellationToken)
        where T : IApiModel<T>
    {
        var key = (string?)options?.GetField(ApiOptions.IdempotencyKeyHeader) ?? Guid.NewGuid().ToString("N");
        return Transport.SendAsync<T>(CreateCall(method, body, options) with { IdempotencyKey = key }, cancellationToken);
    }

    private protected async IAsyncEnumerable<TItem> ListItemsAsync<TItem>(
        ApiOptions? options, [EnumeratorCancellation] CancellationToken cancellationToken)
        where TItem : IApiModel<TItem>
    {
        await foreach (var page in ListPagesAsync(options, cancellationToken).ConfigureAwait(false))
            foreach (var item in page["items"].Items) yield return TItem.Create(item.Json);
    }

    private protected async Task<TPage> GetAllPagesAsync<TPage>(ApiOptions? options, CancellationToken cancellationToken)
        where TPage : IApiModel<TPage>
    {
        List<ApiValue> pages = [];
        await foreach (var page in ListPagesAsync(options, cancellationToken).ConfigureAwait(false)) pages.Add(page);
        return TPage.Create(pages is [var only] ? only.Json : ApiModel.CreatePage(pages.SelectMany(page => page["items"].Items)));
    }

    private async IAsyncEnumerable<ApiValue> ListPagesAsync(ApiOptions? options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var query = options?.Clone() ?? new ApiOptions();
        query.SetField("limit", query.GetField("limit") ?? MaxPageSize);
        while (true)
        {
            var page = await SendAsync<ApiValue>(HttpMethod.Get, null, query, cancellationToken).ConfigureAwait(false);
            yield return page;
            if (page["next_cursor"].Text is not { Length: > 0 } cursor) yield break;
            query.SetField("cursor", cursor);
        }
    }

    private ApiCall CreateCall(HttpMethod method, HttpContent? body, ApiOptions? options) =>
        new(method, AddQuery(options)) { Body = body, IfMatch = (string?)options?.GetField(ApiOptions.IfMatchHeader) };
}
