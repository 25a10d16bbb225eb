namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>
/// Simulates a crash between a request's effects and the recording of its idempotency key. Until this object is disposed, inserting the key
/// fails, while earlier commits remain.
/// </summary>
internal sealed class IdempotencyKeyFault : IAsyncDisposable
{
    private readonly TestApiServer _host;
    private readonly string _name;

    private IdempotencyKeyFault(TestApiServer host, string name) => (_host, _name) = (host, name);

    public static async Task<IdempotencyKeyFault> InjectAsync(TestApiServer host, string key)
    {
        var name = "lost_" + Guid.NewGuid().ToString("N");
        await host.ExecuteSqlAsync($"""
            CREATE FUNCTION {name}() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE EXCEPTION 'gone'; END $$;
            CREATE TRIGGER {name} BEFORE INSERT ON idempotency_keys FOR EACH ROW WHEN (NEW.key = '{key}') EXECUTE FUNCTION {name}();
            """);
        return new IdempotencyKeyFault(host, name);
    }

    public async ValueTask DisposeAsync() => await _host.ExecuteSqlAsync($"DROP TRIGGER {_name} ON idempotency_keys; DROP FUNCTION {_name}();");
}
