using Microsoft.AspNetCore.Http;

namespace Quorate.Http;

/// <summary>Guards routes that everybody may read, and whose other methods are subject to the setting httpChanges.</summary>
internal static class KeyedWrites
{
    public static RequestDelegate Guard(ChangeGuard guard, RequestDelegate answer)
    {
        var change = guard.Changes(answer);
        return context => HttpRoute.Reads.Contains(context.Request.Method) ? answer(context) : change(context);
    }
}
