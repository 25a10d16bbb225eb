using Cavra.Actors.Application.Registries;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Identity;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Accounts;

/// <summary>Root's request for an emergency login.</summary>
/// <param name="Person">A subject. A name never selects a person.</param>
public sealed record EmergencyLoginOrder(string Person, string? Tenant, string Reason, int Hours);

/// <summary>Issues an emergency login for a person who has signed in recently. The caller must have authenticated root.</summary>
public sealed class EmergencyLoginIssuer(
    IEmergencyLoginStore store, IUserRoleReader userRoles, IPersonNames names, IGrainFactory grains, TimeProvider time)
{
    private const int MaxIdleDays = 30;
    private const int MaxListedPeople = 20;

    public async Task<EditResult<BreakGlassItem>> IssueAsync(EmergencyLoginOrder order, string tokenHash, string? ip, string traceId)
    {
        var recent = await store.ListPeopleAsync(time.GetUtcNow().AddDays(-MaxIdleDays));
        var people = recent.Where(known => order.Tenant is null || known.Tenant.Value == order.Tenant).ToList();
        var matches = people.FindAll(known => known.Subject == order.Person);
        if (matches.Count == 0)
            return Refuse(ApiError.NotFound, $"Nobody with the subject {order.Person} signed in within {MaxIdleDays} days.{Suggest(people, order.Person)}");
        if (matches is not [var person])
            return Refuse(ApiError.ValidationFailed, $"Specify the tenant of {order.Person}: {string.Join(" or ", matches.Select(m => m.Tenant.Value))}.");
        var roles = await userRoles.GetRolesAsync(person.Tenant, person.Subject);
        if (!Roles.All.Any(roles.Contains)) return Refuse(ApiError.Forbidden, $"{person.Subject} is disabled or has no role.");

        // Store the token last, so that it never works without the audit entry and the announcement.
        var reply = await grains.GetGrain<IBreakGlass>(person.Tenant.Value)
            .IssueLoginAsync(person with { Ip = ip }, "el-" + tokenHash[..12], order.Reason, order.Hours, traceId);
        if (reply.Refusal is { } refusal) return new(null, refusal);
        await store.AddTokenAsync(tokenHash, reply.Item!);
        return new(reply.Item!);
    }

    private string Suggest(List<Actor> people, string text)
    {
        var labels = people.ConvertAll(Describe);
        if (labels.FindAll(label => label.Contains(text, StringComparison.OrdinalIgnoreCase)) is [_, ..] similar) labels = similar;
        return labels.Count == 0 ? "" : $" Subjects include: {string.Join(", ", labels.Take(MaxListedPeople))}.";
    }

    private string Describe(Actor person) =>
        names.GetNames(person.Tenant).TryGetValue(person.Subject, out var name) ? $"{person.Subject} for {name}" : person.Subject;

    private static EditResult<BreakGlassItem> Refuse(ApiError code, string detail) => EditResult<BreakGlassItem>.FromRefusal(code, detail);
}
