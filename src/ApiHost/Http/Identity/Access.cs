using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Identity;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>Who may use a route; stands on the group, a route may narrow it. A route without one is refused to everybody.</summary>
internal sealed record Access
{
    private Access(bool open, bool agent, params ReadOnlySpan<string> anyOf) => (IsOpen, IsAgent, AnyOf) = (open, agent, [.. anyOf]);

    /// <summary>Without a token.</summary>
    public static Access Open { get; } = new(open: true, agent: false);

    /// <summary>Every role.</summary>
    public static Access Read { get; } = new(open: false, agent: false, Roles.All.AsSpan());

    /// <summary>Operators.</summary>
    public static Access Operator { get; } = new(open: false, agent: false, Roles.Operator);

    /// <summary>Those who start runbooks or write them: both must know what would run.</summary>
    public static Access Plans { get; } = new(open: false, agent: false, Roles.Operator, Roles.Admin);

    /// <summary>Those who may answer a question of a run. The question itself may name a group.</summary>
    public static Access Answer { get; } = new(open: false, agent: false, Roles.Operator, Roles.Approver, Roles.Admin);

    /// <summary>Those who may say something about a run: everybody but viewers.</summary>
    public static Access Comment { get; } = new(open: false, agent: false, Roles.Operator, Roles.Approver, Roles.Admin, Roles.Auditor);

    /// <summary>Approvers.</summary>
    public static Access Approver { get; } = new(open: false, agent: false, Roles.Approver);

    /// <summary>Approvers; admins too, while break-glass is in force in the tenant. For which ticket, the handler checks.</summary>
    public static Access Vote { get; } = new(open: false, agent: false, Roles.Approver) { InEmergency = Roles.Admin, IsForPeople = true };

    /// <summary>Operators who accept, acknowledge or schedule something in their own name: no service account.</summary>
    public static Access Acceptance { get; } = new(open: false, agent: false, Roles.Operator) { IsForPeople = true };

    /// <summary>Administrators.</summary>
    public static Access Admin { get; } = new(open: false, agent: false, Roles.Admin);

    /// <summary>Auditors.</summary>
    public static Access Auditor { get; } = new(open: false, agent: false, Roles.Auditor);

    /// <summary>Those who may see which credentials exist: operators, administrators, auditors.</summary>
    public static Access Credentials { get; } = new(open: false, agent: false, Roles.Operator, Roles.Admin, Roles.Auditor);

    /// <summary>People who may see what programs and AI agents asked for: operators, administrators, auditors.</summary>
    public static Access Requests { get; } = new(open: false, agent: false, Roles.Operator, Roles.Admin, Roles.Auditor) { IsForPeople = true };

    /// <summary>Administrators who decide about something in their own name: no service account.</summary>
    public static Access AdminInPerson { get; } = new(open: false, agent: false, Roles.Admin) { IsForPeople = true };

    /// <summary>Those who may see how the installation is governed: its policy, what retention does and what is held.</summary>
    public static Access Oversight { get; } = new(open: false, agent: false, Roles.Admin, Roles.Auditor);

    /// <summary>Those who may take evidence away: operators and auditors.</summary>
    public static Access Evidence { get; } = new(open: false, agent: false, Roles.Operator, Roles.Auditor);

    /// <summary>Workers, by their certificate on the agent port.</summary>
    public static Access Agent { get; } = new(open: false, agent: true);

    /// <summary>The socket's own handler authenticates, for only it can answer with a close code.</summary>
    public static Access Socket { get; } = new(open: true, agent: false) { IsSocket = true };

    /// <summary>Whether no token is asked for.</summary>
    public bool IsOpen { get; }

    /// <summary>Whether the route is the agent port's.</summary>
    public bool IsAgent { get; }

    /// <summary>Whether the handler authenticates.</summary>
    public bool IsSocket { get; private init; }

    /// <summary>Whether a service account is refused, whatever roles it holds.</summary>
    public bool IsForPeople { get; private init; }

    /// <summary>The role that may use it as well while break-glass is in force; null for none.</summary>
    public string? InEmergency { get; private init; }

    /// <summary>One of these roles must be held.</summary>
    public ImmutableArray<string> AnyOf { get; }

    /// <summary>Whether the actor holds one of the roles.</summary>
    public bool Allows(Actor actor)
    {
        foreach (var role in AnyOf)
        {
            if (actor.Holds(role)) return true;
        }

        return false;
    }
}
